using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary><c>GET /api/v1/investigations/{id}/draft</c>: the page that the night's work makes, for a person to complete.</summary>
internal sealed class DraftRoute(OwnInvestigation own, ISessionReader sessions, IRunComments comments, AccountLimits accounts)
{
    // Each is read whole. A night of more is no runbook.
    private const int MostCommands = 200;

    /// <summary>Maps the route.</summary>
    public void Map(IEndpointRouteBuilder routes) => routes
        .MapGroup("/api/v1/investigations/{id}/draft")
        .WithMetadata(Access.Read)
        .Get("", Handle, new RouteDoc($"A page of Markdown with the commands that worked, the newest {MostCommands} at most: the draft of a runbook")
        {
            AnswerType = "text/markdown",
        });

    private async Task Handle(HttpContext context)
    {
        if (await own.Find(context) is not { Investigation: var investigation }) return;
        var (tenant, stop) = (Caller.Of(context).Actor.Tenant, context.RequestAborted);
        var done = new List<(DateTimeOffset At, object What)>();
        var filter = new SessionFilter { ParentId = investigation.InvestigationId, Limit = MostCommands, WithSteps = false };
        foreach (var run in (await sessions.List(tenant, filter, stop)).Items)
        {
            if (await sessions.ViewAt(tenant, run.SessionId, run.LastEventSeq, stop) is { } whole)
                done.AddRange(Commands(await sessions.WithOutputs(whole, stop)).Select(c => (run.CreatedAt, (object)c)));
        }

        var said = await comments.List(tenant, investigation.InvestigationId, RunComment.MaxOfRun, null, stop);
        done.AddRange(said.Items.Where(c => c.Text is not null).Select(c => (c.CreatedAt, (object)new Said(c.Author, c.Text!))));
        var page = PageDraft.Write(new(
            PageDraft.IdFor(investigation.Reason ?? investigation.TicketId), investigation.Reason ?? investigation.TicketId,
            OwnInvestigation.EnvironmentOf(investigation).WireName(), [.. done.OrderBy(d => d.At).Select(d => d.What)])
        {
            Page = investigation.Page,
            Alert = await Alert(Caller.Of(context).Actor, investigation.TicketId, stop),
        });
        await Answer.Bytes(context, StatusCodes.Status200OK, "text/markdown; charset=utf-8", Encoding.UTF8.GetBytes(page));
    }

    /// <summary>What the alert of the ticket brought to the run that it started.</summary>
    private async Task<IReadOnlyDictionary<string, string>> Alert(Actor actor, string ticket, CancellationToken stop)
    {
        var tenant = actor.Tenant;
        var filter = new SessionFilter { TicketId = ticket, Source = SessionSource.Hook, Limit = 1, WithSteps = false };
        var none = ImmutableDictionary<string, string>.Empty;
        if ((await sessions.List(tenant, filter, stop)).Items is not [var run] || !accounts.Sees(actor, run.Environment)) return none;
        if (await sessions.ViewAt(tenant, run.SessionId, 1, stop) is not { Inputs: { } inputs }) return none;
        return inputs.Json.Select(i => (i.Key, Value: Text(i.Value))).Where(i => i.Value is not null)
            .ToDictionary(i => i.Key, i => i.Value!, StringComparer.Ordinal);
    }

    /// <summary>The commands of a run, in their order.</summary>
    private static IEnumerable<DoneCommand> Commands(SessionView run)
    {
        var inputs = run.Inputs?.Json ?? ImmutableSortedDictionary<string, string>.Empty;
        yield return Command(run, run.Steps[0], inputs);
        if (run.RunbookId != AdHocCommand.RunbookId || !inputs.TryGetValue("then", out var then)) yield break;
        using var document = JsonDocument.Parse(then);
        foreach (var (at, given) in document.RootElement.EnumerateArray().Index())
            yield return Command(run, run.Steps[at + 1], given.EnumerateObject().ToImmutableSortedDictionary(g => g.Name, g => g.Value.GetRawText()));
    }

    private static DoneCommand Command(SessionView run, StepView step, ImmutableSortedDictionary<string, string> inputs)
    {
        string? Given(string name) => inputs.GetValueOrDefault(name) is { } json ? Text(json) : null;
        var isCommand = run.RunbookId == AdHocCommand.RunbookId;
        var typed = Given("command") ?? step.Command.ToString();
        return new(isCommand ? typed : null, isCommand ? Hosts(inputs) : [])
        {
            Runbook = isCommand ? null : run.RunbookId,
            Become = Given("become"),
            Rollback = Given("rollback"),
            NoRollback = Given("no_rollback"),
            Worked = run.State == SessionState.Completed || (isCommand && step.State == StepState.Succeeded),
            Output = run.Outputs.GetValueOrDefault(step.StepNumber)?.StdoutTail ?? "",
        };
    }

    private static ImmutableArray<string> Hosts(ImmutableSortedDictionary<string, string> inputs)
    {
        if (inputs.GetValueOrDefault("hosts") is not { } json) return [];
        using var document = JsonDocument.Parse(json);
        return [.. document.RootElement.EnumerateArray().Select(h => h.GetString()!)];
    }

    private static string? Text(string json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.ValueKind == JsonValueKind.String ? document.RootElement.GetString() : null;
    }
}
