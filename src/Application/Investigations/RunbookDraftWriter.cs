using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Drafts a Markdown runbook from the commands and comments of an investigation.</summary>
public sealed class RunbookDraftWriter(ISessionReader sessions, IRunComments comments, AccountLimits accounts)
{
    /// <summary>The maximum number of commands in a draft. The run of each command is loaded in full.</summary>
    public const int MaxCommands = 200;

    public async Task<string> WriteAsync(Actor actor, Investigation investigation, CancellationToken cancellationToken)
    {
        var tenant = actor.Tenant;
        var done = new List<(DateTimeOffset At, object What)>();
        var filter = new SessionFilter { ParentId = investigation.InvestigationId, Limit = MaxCommands, WithSteps = false };
        foreach (var run in (await sessions.List(tenant, filter, cancellationToken)).Items)
        {
            if (await sessions.ViewAt(tenant, run.SessionId, run.LastEventSeq, cancellationToken) is { } whole)
                done.AddRange(ListCommands(await sessions.WithOutputs(whole, cancellationToken)).Select(c => (run.CreatedAt, (object)c)));
        }

        var said = await comments.List(tenant, investigation.InvestigationId, RunComment.MaxOfRun, null, cancellationToken);
        done.AddRange(said.Items.Where(c => c.Text is not null).Select(c => (c.CreatedAt, (object)new Said(c.Author, c.Text!))));
        return PageDraft.Write(new(
            PageDraft.IdFor(investigation.Reason ?? investigation.TicketId), investigation.Reason ?? investigation.TicketId,
            InvestigationService.GetEnvironment(investigation).WireName(), [.. done.OrderBy(d => d.At).Select(d => d.What)])
        {
            Page = investigation.Page,
            Alert = await ReadAlertInputsAsync(actor, investigation.TicketId, cancellationToken),
        });
    }

    /// <summary>Returns the inputs of the run that the ticket's alert started.</summary>
    private async Task<IReadOnlyDictionary<string, string>> ReadAlertInputsAsync(Actor actor, string ticket, CancellationToken cancellationToken)
    {
        var tenant = actor.Tenant;
        var filter = new SessionFilter { TicketId = ticket, Source = SessionSource.Hook, Limit = 1, WithSteps = false };
        var none = ImmutableDictionary<string, string>.Empty;
        if ((await sessions.List(tenant, filter, cancellationToken)).Items is not [var run] || !accounts.Sees(actor, run.Environment)) return none;
        if (await sessions.ViewAt(tenant, run.SessionId, 1, cancellationToken) is not { Inputs: { } inputs }) return none;
        return inputs.Json.Select(i => (i.Key, Value: ReadString(i.Value))).Where(i => i.Value is not null)
            .ToDictionary(i => i.Key, i => i.Value!, StringComparer.Ordinal);
    }

    private static IEnumerable<DoneCommand> ListCommands(SessionView run)
    {
        var inputs = run.Inputs?.Json ?? ImmutableSortedDictionary<string, string>.Empty;
        yield return ReadCommand(run, run.Steps[0], inputs);
        if (run.RunbookId != AdHocCommand.RunbookId || !inputs.TryGetValue("then", out var then)) yield break;
        using var document = JsonDocument.Parse(then);
        foreach (var (at, given) in document.RootElement.EnumerateArray().Index())
        {
            var values = given.EnumerateObject().ToImmutableSortedDictionary(g => g.Name, g => g.Value.GetRawText());
            yield return ReadCommand(run, run.Steps[at + 1], values);
        }
    }

    private static DoneCommand ReadCommand(SessionView run, StepView step, ImmutableSortedDictionary<string, string> inputs)
    {
        string? Given(string name) => inputs.GetValueOrDefault(name) is { } json ? ReadString(json) : null;
        var isCommand = run.RunbookId == AdHocCommand.RunbookId;
        var typed = Given("command") ?? step.Command.ToString();
        return new(isCommand ? typed : null, isCommand ? ReadHosts(inputs) : [])
        {
            Runbook = isCommand ? null : run.RunbookId,
            Become = Given("become"),
            Rollback = Given("rollback"),
            NoRollback = Given("no_rollback"),
            Worked = run.State == SessionState.Completed || (isCommand && step.State == StepState.Succeeded),
            Output = run.Outputs.GetValueOrDefault(step.StepNumber)?.StdoutTail ?? "",
        };
    }

    private static ImmutableArray<string> ReadHosts(ImmutableSortedDictionary<string, string> inputs)
    {
        if (inputs.GetValueOrDefault("hosts") is not { } json) return [];
        using var document = JsonDocument.Parse(json);
        return [.. document.RootElement.EnumerateArray().Select(h => h.GetString()!)];
    }

    private static string? ReadString(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.ValueKind == JsonValueKind.String ? document.RootElement.GetString() : null;
    }
}
