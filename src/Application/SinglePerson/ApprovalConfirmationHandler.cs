using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.SinglePerson;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.SinglePerson;

/// <summary>Turns a confirmation into a vote on a run's steps, a grant or an undo.</summary>
public sealed class ApprovalConfirmationHandler(
    IApprovalReader approvals, ShellStateProtector shellState, RunAuthorizer access, SinglePersonMode mode, TeamOfTwoRule pair, IGrainFactory grains)
    : IConfirmationHandler
{
    private const string KindName = "Approval";
    private const int MaxOpenApprovals = 10;

    public string Kind => KindName;

    /// <summary>Returns the confirmation for a vote, or null if the vote does not match the run's open request.</summary>
    public static Confirmation? CreateConfirmation(DecideStep vote, SessionView run)
    {
        if (run.Approvals.LastOrDefault(approval => approval.State.IsOpen()) is not { } open) return null;
        if (vote.ApprovalId is not null && vote.ApprovalId != open.ApprovalId) return null;
        if (vote.Digest is not null && !string.Equals(vote.Digest, open.Digest, StringComparison.OrdinalIgnoreCase)) return null;
        // A confirmation extends only a standing approval, and any period stands for that.
        var seconds = vote.ExtendsGrant && open.GrantScope is null ? null : vote.GrantSeconds;
        if (open.GrantExtension?.Extends is not null) seconds = vote.ExtendsGrant ? Grant.DefaultSeconds : null;
        return new(run.TenantId, KindName, run.SessionId.ToString(), open.Digest) { Notes = vote.Notes, GrantSeconds = seconds };
    }

    /// <summary>Returns null for the confirmation of a proposal.</summary>
    public static SessionId? FindRun(Confirmation confirmation) =>
        confirmation.Kind == KindName ? new SessionId(long.Parse(confirmation.Target, CultureInfo.InvariantCulture)) : null;

    public async Task<ConfirmationSummary?> DescribeAsync(Confirmation confirmation, CancellationToken cancellationToken)
    {
        if (await FindOpenAsync(confirmation, cancellationToken) is not { } item) return null;
        var isAgent = item.Origin?.Source == SessionSource.Agent;
        List<(string, string?)> details =
        [
            ("Run", $"{item.Title} ({item.TicketId})"),
            ("Requested by", isAgent ? $"the AI agent {item.Origin!.Name}" : item.RequestedBy),
            ("Reason", item.Origin?.Reason),
            ("Starts", item.Origin?.Window?.Describe()),
            ("Warning", item.RestoreWarning),
            ("Order", item.HostOrder),
            ("On failure", item.FailureEffect),
            ("Time limit", item.TimeLimit),
            ("Needs approval because", string.Join('\n', item.Rules.Select(rule => rule.Reason))),
        ];
        if (item.GrantScope is { } scope && (confirmation.GrantSeconds ?? scope.Runs?.Seconds) is { } seconds)
            details.Add(($"Also approves, for {GrantedRuns.FormatPeriod(seconds)}", scope.Summary));
        if (ExtendsGrant(confirmation, item)) details.Add(("Also approves", item.GrantExtension!.Summary));
        foreach (var step in await shellState.DecryptStepsAsync(confirmation.Tenant, item.Steps))
            details.AddRange(DescribeStep(step, item.Commands[item.StepNumbers.IndexOf(step.StepNumber)]));
        foreach (var preview in item.Findings?.Previews ?? [])
            details.Add((preview.HasMore ? "Preview (shortened)" : "Preview", preview.Output));
        if (item.Findings is { HasMorePreviews: true }) details.Add(("More previews", "See the console."));
        return new($"Approve run {item.SessionId} in {item.Environment.ToWireName()}", $"/executions/{item.SessionId}", details);
    }

    public async Task<Refusal?> ApplyAsync(Confirmation confirmation, ChangeAuthor owner, CancellationToken cancellationToken)
    {
        if (await FindOpenAsync(confirmation, cancellationToken) is not { } item)
            return Refusal.Create(ApiError.NotAwaitingApproval, "The request has changed or ended.");
        var permissions = await access.LoadAsync(confirmation.Tenant, [item.SessionId], cancellationToken);
        if (permissions.CheckApproval(owner.Actor, item.SessionId) is { } denied) return denied;
        var isAlone = await mode.IsOwnerAsync(owner.Actor);
        if (!isAlone && !await pair.CanConfirmAsync(owner.Actor, item))
            return Refusal.Create(ApiError.SelfApproval, "You can no longer confirm this request.");
        var reply = await grains.GetGrain<IExecutionSession>(item.SessionId.Value).ExecuteCommandAsync(new DecideStep
        {
            Actor = owner.Actor,
            StepNumber = item.StepNumbers[0],
            Approved = true,
            Digest = confirmation.Digest,
            Notes = confirmation.Notes,
            GrantSeconds = confirmation.GrantSeconds,
            ExtendsGrant = ExtendsGrant(confirmation, item),
            Basis = isAlone ? VoteBasis.SelfApproved : VoteBasis.TeamOfTwo,
            TraceId = owner.TraceId,
            WantsBriefReply = true,
        });
        return reply.Refusal;
    }

    private static bool ExtendsGrant(Confirmation confirmation, ApprovalItem item) =>
        confirmation.GrantSeconds is not null && item.GrantExtension?.Extends is not null;

    private static IEnumerable<(string, string?)> DescribeStep(ApprovalStep step, StepCommand command)
    {
        yield return (step.Label is null ? $"Step {step.StepNumber}" : "Command", FormatCommand(command));
        yield return ("Hosts", string.Join(", ", step.AllHosts));
        if (!step.Fields.IsDefault) yield return ("Settings", FormatFields(step.Fields));
        yield return ("Credentials", string.Join(", ", step.Credentials));
        if (!step.ReadOnly) yield return ("Rollback", step.Rollback is { } rollback ? FormatCommand(rollback.Command) : "none");
    }

    private static string FormatCommand(StepCommand command)
    {
        var text = SqlParameterTypes.FormatWithoutMarkers(command);
        return FileEditCommand.Parse(text)?.FormatForPeople() ?? ScriptInputFormatter.RemoveHeader(text);
    }

    private static string FormatFields(ImmutableArray<NamedValue> fields) => string.Join('\n', fields
        .Where(field => field.Name != PlannedProbe.Field)
        .Select(field => $"{field.Name}: {StepFolderFormatter.FormatField(field.Name, field.Value)}"));

    private async Task<ApprovalItem?> FindOpenAsync(Confirmation confirmation, CancellationToken cancellationToken)
    {
        var filter = new ApprovalFilter(Session: FindRun(confirmation)) { IncludesPrivateOutput = true };
        var page = await approvals.ListInboxAsync(confirmation.Tenant, filter, MaxOpenApprovals, null, cancellationToken);
        return page.Items.FirstOrDefault(item => item.Digest == confirmation.Digest);
    }
}
