using System.Text.Json.Nodes;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Notifications.Slack;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Notifications;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Slack;

/// <summary>Renders the present state of a request as a Slack message.</summary>
internal sealed class SlackMessageBuilder(SlackApproverFinder approvers, IPersonNames names, NoticeRedactor redactor, PublicUrlProvider address)
{
    public async Task<JsonObject> BuildAsync(NotificationProviderSettings app, SlackRequest request, CancellationToken cancellationToken)
    {
        var item = request.Item;
        if (!request.IsVisible) return SlackLayout.ForText($"Run {item.SessionId} is restricted to other teams.");
        var layout = CreateLayout(request);
        var link = $"{await address.UrlTask.WaitAsync(cancellationToken)}/executions/{item.SessionId}";
        if (!item.State.IsOpen())
        {
            layout.AddButtons("Open", link, voteValue: null);
            return layout.ToMessage(FormatHeading(request));
        }

        var people = await approvers.ListAsync(request.Run.TenantId, app, item, cancellationToken);
        layout.AddPeople($"Needs {item.Quorum}: ", people.Select(person => (FormatName(request, person.Person), person.SlackId)));
        if (!request.IsVotingEnabled)
            layout.AddButtons("Sign in to review", link, voteValue: null);
        else if (request.FindVotingObstacle(layout.IsWhole) is { } obstacle)
            layout.AddButtons("Sign in to review", link, voteValue: null, $"Decide this request in the console, because {obstacle}.");
        else
            layout.AddButtons("Open", link, $"{item.SessionId} {item.ApprovalId} {item.Digest}");
        return layout.ToMessage(FormatHeading(request));
    }

    public bool CanVote(SlackRequest request) => request.IsVotingEnabled && request.FindVotingObstacle(CreateLayout(request).IsWhole) is null;

    private static string DescribeState(SlackRequest request) => request switch
    {
        { Item.State: ApprovalState.Pending or ApprovalState.Notified } => "Approval requested",
        { Item.State: ApprovalState.Rejected } => "Rejected",
        { Item.State: ApprovalState.Expired, Run.State: SessionState.Cancelled } => "Cancelled",
        { Item.State: ApprovalState.Expired } => "No longer pending",
        { Run.Recap.Label: { } outcome } => outcome,
        { Run.State: SessionState.Completed or SessionState.Failed or SessionState.Cancelled or SessionState.Paused } => request.Run.State.ToString(),
        _ => "Approved",
    };

    /// <summary>A secret can be recognized by its input's name, so a command with one keeps its names until the layout masks it.</summary>
    private string FormatCommand(StepCommand command, string runbookId)
    {
        var text = ScriptInputFormatter.RemoveHeader(PrivateDiffFilter.FilterCommand(SqlParameterTypes.FormatWithoutMarkers(command)), runbookId);
        return redactor.MaskText(text) == text ? ScriptInputFormatter.ShowValues(text) : text;
    }

    private IEnumerable<string> ListTerms(ApprovalStep step, string runbookId)
    {
        if (step.Rollback is { Automatic: false } rollback) yield return $"rollback: {FormatCommand(rollback.Command, runbookId)}";
        if (step.Rollback?.Become is { } user) yield return $"rollback runs as: {user}";
        if (step.Rollout is { } rollout && step.Hosts is { IsDefault: false, Length: > 1 }) yield return $"hosts at a time: {rollout.AtOnce}";
        if (!step.Writable.IsEmpty) yield return $"can write: {string.Join(", ", step.Writable)}";
        if (!step.Network.IsEmpty) yield return $"can reach: {string.Join(", ", step.Network)}";
        if (!step.Credentials.IsEmpty) yield return $"uses {string.Join(", ", step.Credentials)}";
        if (step.Fields.IsDefault) yield break;
        foreach (var field in step.Fields.Where(field => field.Name is not (PlannedProbe.Field or "preview")))
            yield return $"{field.Name}: {StepFolderFormatter.FormatField(field.Name, field.Value)}";
    }

    private SlackLayout CreateLayout(SlackRequest request)
    {
        var item = request.Item;
        var layout = new SlackLayout(redactor.MaskText);
        layout.AddHeading(FormatHeading(request));
        if (item.State == ApprovalState.Approved) layout.AddText(request.Run.Recap?.Result);
        foreach (var vote in item.Votes) layout.AddText(DescribeVote(request, vote));
        foreach (var objection in item.Recap!.Objections.AsSpan()) layout.AddText($"Earlier, {objection.Describe(FormatName(request, objection.By))}");
        if (item.Recap.RetryReason is { } retryReason) layout.AddText($"Asked again: “{retryReason}”");
        layout.AddText(item.RestoreWarning);
        layout.AddText(item.RequesterProblem);
        var ticket = item.TicketId.StartsWith(GeneratedTicket.Prefix, StringComparison.Ordinal) ? "" : $" for {item.TicketId}";
        var effect = item.State.IsOpen() ? $": {item.Recap.EffectLabel ?? "effect unknown"}. {item.FailureEffect}" : "";
        layout.AddText($"Run {item.SessionId}{ticket}{effect}".TrimEnd());
        if (item.State.IsOpen()) layout.AddText(item.HostOrder);
        if (item.GrantScope is { Kind: GrantKind.Reads } reads) layout.AddText($"It also asks for one hour of {reads.Summary}.");
        if (request.ShowsDetails) AddDetails(layout, request);
        return layout;
    }

    private string DescribeVote(SlackRequest request, ApprovalVote vote)
    {
        var decision = vote.Approved ? "Approved" : "Rejected";
        var voter = FormatName(request, vote.By) + ApprovalAuthorityFormatter.FormatBasisSuffix(vote);
        if (string.IsNullOrEmpty(vote.Notes)) return $"{decision} by {voter}.";
        return $"{decision} by {voter}: “{vote.Notes}”";
    }

    private void AddDetails(SlackLayout layout, SlackRequest request)
    {
        if (request.HasPrivateStep)
        {
            layout.AddText(PrivateDiffFilter.Notice);
            return;
        }

        var item = request.Item;
        foreach (var preview in request.Previews) layout.AddCode(preview.Output);
        foreach (var step in item.Steps)
        {
            var hosts = step.Hosts.IsDefaultOrEmpty ? "" : $" on {string.Join(", ", step.Hosts)}";
            var subject = step.Label is null ? $"Step {step.StepNumber}" : "Command";
            layout.AddText($"{subject}{hosts} ({step.Effect!.ToSummary()}):");
            layout.AddCode(FormatCommand(item.Commands[item.StepNumbers.IndexOf(step.StepNumber)], item.RunbookId));
            if (item.State.IsOpen()) layout.AddText(string.Join('\n', ListTerms(step, item.RunbookId)));
        }

        if (item.State.IsOpen()) layout.AddText(string.Join(' ', item.Rules.Select(rule => rule.Reason).Append($"Time limit: {item.TimeLimit}.")));
    }

    private string FormatHeading(SlackRequest request)
    {
        var parts = request.Item.Recap!.RequestParts.Select(part => part.Kind == "person" ? FormatName(request, part.Text) : part.Text);
        var sentence = string.Concat(parts);
        if (request is { Item.RunbookId: PlannedUndo.RunbookId, PrivateSteps.IsEmpty: false })
            sentence = PrivateEditRedactor.HideUndoTitle(sentence, request.Item.Title);

        // A headline names files and can quote a command.
        if (request is { ShowsDetails: true, PrivateSteps.IsEmpty: true, Item: { RunbookId: AdHocCommand.RunbookId, Recap.Headline: { } headline } })
            sentence = $"{headline}. {sentence}";
        return $"{DescribeState(request)}: {sentence}";
    }

    private string FormatName(SlackRequest request, string person) =>
        PersonNameFormatter.Format(person, names.GetNames(request.Run.TenantId).GetValueOrDefault(person));
}
