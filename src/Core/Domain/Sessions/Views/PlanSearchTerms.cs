using Cavra.Actors.Access;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>
/// Lists the terms by which a plan is found: its words, and tags for exact filters. Tags start with <c>=</c>, which no word contains. Terms are
/// stored, so a change here needs a migration that queues all plans again.
/// </summary>
public static class PlanSearchTerms
{
    public const string ChangeTag = "=changes";

    /// <summary>The maximum total length of one plan's terms. PostgreSQL allows 1 MB.</summary>
    public const int MaxTotalLength = 250_000;

    private const int MaxWordLength = 120;

    public static string CreateTargetTag(string key, bool isChanged) => isChanged ? $"{ChangeTag} {key}" : $"={key}";

    public static string CreateEnvironmentTag(TargetEnvironment environment) => $"=environment {environment.ToWireName()}";

    public static string CreateRunbookTag(string id) => $"=runbook {id}";

    /// <param name="undone">The steps that the plan reverses, whose files and tables it does not name itself.</param>
    /// <param name="maskSecrets">Removes what a search must not confirm.</param>
    public static IEnumerable<string> ListTerms(SessionPlan plan, IEnumerable<PlannedStep> undone, Func<string, string> maskSecrets)
    {
        var steps = plan.Steps.RemoveAll(step => step.Omitted is not null || StepLabeler.IsGenerated(step));
        var targets = AccessScope.ForPlan(plan).Targets;
        var texts = steps.Concat(undone).SelectMany(ListTexts).Prepend(plan.Title).Distinct(StringComparer.Ordinal);
        var names = targets.Select(key => AccessTarget.FromKey(key).Name);
        var words = names.Append(maskSecrets(string.Join('\n', TakeWithinLimit(texts)))).SelectMany(SplitWords);
        var terms = ListChangeTags(plan, steps)
            .Prepend(CreateRunbookTag(plan.RunbookId))
            .Prepend(CreateEnvironmentTag(plan.Environment))
            .Concat(targets.Select(key => CreateTargetTag(key, isChanged: false)))
            .Concat(words.SelectMany(ListSuffixes));
        return TakeWithinLimit(terms.Distinct(StringComparer.Ordinal));
    }

    /// <summary>Lists the terms of a run's own text. A search joins them with those of its plan, so their limit is lower.</summary>
    public static IEnumerable<string> ListRunTerms(string text) =>
        TakeWithinLimit(SplitWords(text).SelectMany(ListSuffixes).Distinct(StringComparer.Ordinal), MaxTotalLength / 5);

    /// <summary>Returns the words of a search. Each must be the start of a term.</summary>
    public static IEnumerable<string> ListPrefixes(string search) => SplitWords(search).Select(word => Cut(word, 0));

    private static IEnumerable<string> ListChangeTags(SessionPlan plan, ImmutableArray<PlannedStep> steps)
    {
        var changes = steps.RemoveAll(step => !UndoableChangeFinder.IsChange(step));
        if (changes.IsEmpty || plan.RequestedGrant is not null)
            return [];
        return AccessScope.ForPlan(plan with { Steps = changes }).Targets.Select(key => CreateTargetTag(key, isChanged: true)).Prepend(ChangeTag);
    }

    private static IEnumerable<string> ListTexts(PlannedStep step)
    {
        var objects = HostChangeSteps.ListSearchTexts(step);
        return [step.Name, .. objects, step.Copy?.Path ?? "", step.GetDisplayCommand().ToString(), .. step.Targets];
    }

    private static IEnumerable<string> SplitWords(string text)
    {
        var spaced = string.Concat(text.Select(c => char.IsLetterOrDigit(c) || IsSeparator(c) ? char.ToLowerInvariant(c) : ' '));
        return spaced.Split(' ').Select(word => word.TrimStart('/', '.', '-', '_').TrimEnd('/', '.')).Where(word => word.Length > 0);
    }

    /// <summary>For <c>etc/nginx.conf</c>, also returns <c>nginx.conf</c> and <c>conf</c>.</summary>
    private static IEnumerable<string> ListSuffixes(string word) => Enumerable.Range(0, word.Length)
        .Where(start => start == 0 || (IsSeparator(word[start - 1]) && !IsSeparator(word[start])))
        .Select(start => Cut(word, start));

    private static string Cut(string word, int start) => word.Substring(start, Math.Min(MaxWordLength, word.Length - start));

    private static bool IsSeparator(char c) => c is '/' or '.' or '-' or '_';

    private static IEnumerable<string> TakeWithinLimit(IEnumerable<string> texts, int limit = MaxTotalLength)
    {
        var length = 0;
        foreach (var text in texts)
        {
            yield return text;
            length += text.Length;
            if (length > limit)
                yield break;
        }
    }
}
