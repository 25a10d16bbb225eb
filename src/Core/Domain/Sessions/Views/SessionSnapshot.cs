using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Builds the brief form and the pages of a session. Step views are built only for the steps that are returned.</summary>
internal sealed class SessionSnapshot(Session session) : ISessionSnapshot
{
    // A run within both limits is listed completely.
    private const int MaxCompleteSteps = 200;
    private const int MaxCompleteHostResults = 500;

    private const int MaxHostsPerBriefStep = 5;
    private const int MaxHostsPerPagedStep = 20;
    private const int MaxSummaryHostsPerState = 10;
    private const int MaxApprovals = 5;
    private const int MaxDirectiveSteps = 10;
    private const int MaxRunTextLength = 1000;
    private const int MaxDetailLength = 300;

    private static readonly StepState[] SummaryHostStates = [StepState.Failed, StepState.Running, StepState.Pending];

    public Session Session => session;

    private StepLabeler Labels => field ??= new(session.Plan);

    /// <summary>Returns whether the brief form omits some of the plan's steps or hosts.</summary>
    public static bool IsLargeRun(SessionPlan plan) =>
        plan.Steps.Length > MaxCompleteSteps || plan.Steps.Sum(s => s.Hosts.IsDefault ? 0 : s.Hosts.Length) > MaxCompleteHostResults;

    public SessionView BuildBriefView()
    {
        var isComplete = !IsLargeRun(session.Plan);
        var view = isComplete ? SessionViewBuilder.BuildSessionView(session) : BuildExcerpt();
        return view with { Summary = BuildSummary(isComplete) };
    }

    public RemainingWork BuildRemainingWork() => new(
        session.Plan,
        [.. session.Plan.Steps.Where(step => !session.Ended && step.Omitted is null && session.Steps[step.Number - 1].IsAhead)],
        (WithdrawalRules.IsWaiting(session) || WithdrawalRules.MayAskLater(session)) && WithdrawalRules.CanWithdraw(session),
        RunControlRules.HasStartedChange(session));

    public StepPage ListSteps(RunPageQuery query)
    {
        var (steps, nextCursor, total) = SelectPage(session.Steps, query, step => IsStepMatch(step, query));
        var numbers = steps.Select(s => s.Number).ToImmutableSortedSet();
        return new([.. numbers.Select(number => BuildStepView(number, MaxHostsPerPagedStep))], nextCursor, total, FindLatestApprovals(numbers));
    }

    public RunHostPage ListHosts(RunPageQuery query)
    {
        var (hosts, nextCursor, total) = SelectPage(RunHostTracker.ListHosts(session), query, h => IsHostMatch(h.Host, h.State, h.Failure, query));
        return new(hosts, nextCursor, total);
    }

    public StepHostPage ListStepHosts(int stepNumber, RunPageQuery query)
    {
        if (stepNumber < 1 || stepNumber > session.Steps.Length) return new([], null, 0);
        var all = StepHostFold.GetAllHostProgress(session.Plan.Steps[stepNumber - 1], session.Steps[stepNumber - 1].Hosts);
        var (hosts, nextCursor, total) = SelectPage(
            all.IsDefault ? [] : all, query, h => IsHostMatch(h.Host, RunHostTracker.GetCountedState(h), h, query));
        return new(hosts, nextCursor, total);
    }

    // The cursor is a position in the unfiltered list, so paging neither repeats nor skips items while their states change.
    private static (ImmutableArray<T> Items, string? NextCursor, int Total) SelectPage<T>(
        IEnumerable<T> all, RunPageQuery query, Func<T, bool> isMatch)
    {
        var items = ImmutableArray.CreateBuilder<T>();
        var (position, total, nextCursor) = (0, 0, (string?)null);
        foreach (var item in all)
        {
            position++;
            if (!isMatch(item)) continue;
            total++;
            if (position < query.From) continue;
            if (items.Count < query.Limit) items.Add(item);
            else nextCursor ??= position.ToString(CultureInfo.InvariantCulture);
        }

        return (items.DrainToImmutable(), nextCursor, total);
    }

    private bool IsStepMatch(StepProgress step, RunPageQuery query)
    {
        if (query.State is { } state && step.State != state && !(state == StepState.Failed && NotableStepSelector.HasFailed(step))) return false;
        var planned = session.Plan.Steps[step.Number - 1];
        return (query.Host is null || GetHostNames(planned).Contains(query.Host, StringComparer.Ordinal))
            && (query.Text is not { } text || ContainsText(planned.Name, text) || GetHostNames(planned).Any(name => ContainsText(name, text)));
    }

    /// <summary>Returns the hosts that the step runs on and, in a rolling update, the hosts on whose behalf it runs elsewhere.</summary>
    private static IEnumerable<string> GetHostNames(PlannedStep step) => step.HostNames.Concat(step.Repeat?.Hosts ?? []);

    private static bool IsHostMatch(string name, StepState state, HostProgress? result, RunPageQuery query) =>
        (query.State is null || state == query.State) && (query.Host is null || name == query.Host)
        && (query.Text is not { } text || ContainsText(name, text) || ContainsText(result?.Detail, text));

    private static bool ContainsText(string? value, string text) => value?.Contains(text, StringComparison.OrdinalIgnoreCase) == true;

    private SessionView BuildExcerpt()
    {
        var view = SessionViewBuilder.BuildViewWithoutSteps(session);
        var numbers = NotableStepSelector.SelectSteps(session, view.Directives);
        return view with
        {
            Steps = [.. numbers.Select(number => ShortenDetails(BuildStepView(number, MaxHostsPerBriefStep)))],
            Approvals = FindLatestApprovals(numbers, MaxApprovals),
            Detail = Truncate(view.Detail, MaxRunTextLength),
            Facts = view.Facts is null ? null : view.Facts with { Hosts = default },
            Stopping = view.Stopping is { } stop ? stop with { Effect = Truncate(stop.Effect, MaxRunTextLength)! } : null,
            Directives = view.Directives.IsDefault ? default : [.. view.Directives.Select(ShortenDirective)],
        };
    }

    private RunSummary BuildSummary(bool isComplete)
    {
        var hosts = RunHostTracker.ListHosts(session);
        var ownSteps = session.Steps.RemoveAll(s => StepLabeler.IsGenerated(session.Plan.Steps[s.Number - 1]));
        return new()
        {
            Complete = isComplete,
            StepCount = session.Steps.Length,
            StepStates = CountStates(session.Steps),
            WithoutPreviews = ownSteps.Length < session.Steps.Length ? CountStates(ownSteps) : default,
            HostCounts = RunHostTracker.CountStates(hosts.Select(h => h.State)),
            Hosts =
            [
                .. SummaryHostStates.SelectMany(state => hosts.Where(h => h.State == state).Take(MaxSummaryHostsPerState))
                    .Select(h => h.Failure is null ? h : h with { Failure = ShortenDetails(h.Failure) }),
            ],
        };
    }

    private static ImmutableArray<StepsInState> CountStates(ImmutableArray<StepProgress> steps) =>
        [.. steps.CountBy(s => s.State).OrderBy(c => c.Key).Select(c => new StepsInState(c.Key, c.Value))];

    /// <summary>Builds a step's view. If the step has more than <paramref name="maxHosts"/> hosts, failed and running hosts take priority.</summary>
    private StepView BuildStepView(int number, int maxHosts)
    {
        var view = SessionViewBuilder.BuildStepView(session, number, Labels);
        if (view.Hosts.IsDefault || view.Hosts.Length <= maxHosts) return view;
        var hostLocks = view.Hosts.Select(h => TargetLockNames.ForHost(h.Host)).ToHashSet(StringComparer.Ordinal);
        return view with
        {
            Hosts = [.. view.Hosts.OrderBy(GetListingOrder).Take(maxHosts)],
            HostCounts = RunHostTracker.CountStates(view.Hosts.Select(RunHostTracker.GetCountedState)),
            Targets = [.. view.Targets.Where(t => !hostLocks.Contains(t))],
        };
    }

    private static int GetListingOrder(HostProgress host) =>
        RunHostTracker.GetCountedState(host) switch { StepState.Failed => 0, StepState.Running => 1, _ => 2 };

    /// <summary>Returns the latest approval of each given step, oldest first.</summary>
    /// <param name="newestCount">How many of the run's newest approvals to include, whichever steps they cover.</param>
    private ImmutableArray<ApprovalView> FindLatestApprovals(ImmutableSortedSet<int> numbers, int newestCount = 0)
    {
        var uncovered = numbers.ToHashSet();
        var found = new Stack<ApprovalView>();
        foreach (var approval in Enumerable.Reverse(session.Approvals).Where(a => !a.Request.Automatic))
        {
            var covered = approval.Request.StepNumbers;
            var newlyCoveredCount = covered.Count(uncovered.Remove);
            if (newlyCoveredCount == 0 && found.Count >= newestCount) continue;
            ImmutableArray<int> listed = [.. covered.Where((number, index) => index == 0 || numbers.Contains(number))];
            found.Push(new(approval)
            {
                StepNumbers = listed,
                Covers = listed.Length < covered.Length ? CoveredSteps.FromStepNumbers(covered) : null,
            });
        }

        return [.. found];
    }

    private DirectiveView ShortenDirective(DirectiveView directive) => directive.Steps.Length <= MaxDirectiveSteps
        ? directive
        : directive with
        {
            Effect = directive.Effect.Replace(Labels.Mention(directive.Steps), $"{directive.Steps.Length} steps", StringComparison.Ordinal),
            Steps = directive.Steps[..MaxDirectiveSteps],
            StepCount = directive.Steps.Length,
        };

    private static StepView ShortenDetails(StepView step) => step with
    {
        Detail = Truncate(step.Detail, MaxDetailLength),
        Hosts = step.Hosts.IsDefault ? default : [.. step.Hosts.Select(ShortenDetails)],
    };

    private static HostProgress ShortenDetails(HostProgress host) =>
        host with { Detail = Truncate(host.Detail, MaxDetailLength), Outputs = default, KeptFiles = default };

    // Does not split a surrogate pair.
    private static string? Truncate(string? text, int maxLength) =>
        text is null || text.Length <= maxLength ? text : text[..(char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength)] + "…";
}
