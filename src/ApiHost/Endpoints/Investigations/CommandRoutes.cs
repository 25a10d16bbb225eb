using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>
/// The endpoints for ad hoc commands. Each command runs as its own session, whose parent is an investigation or a paused session. On a
/// paused session, commands let an operator inspect the hosts before deciding how to continue.
/// </summary>
internal sealed class CommandRoutes(
    CreateExecution create, PreviewExecution preview, OwnInvestigation investigations, OwnSession sessions,
    InvestigationService service, RedactionRules redaction)
{
    private const string Example = """{"command":"df -h /data","hosts":["role=web"]}""";
    private const int MaxHosts = 100;
    private const int MaxName = 256;

    private static readonly ApiError[] Codes =
    [
        ApiError.InvestigationClosed, ApiError.NotPaused, ApiError.ChangesHeldTargets, ApiError.RunbookNotFound, ApiError.InputsInvalid,
        ApiError.QuorumUnsatisfiable, ApiError.PolicyDenied,
        ApiError.RollbackRequired, ApiError.HostsInvalid, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress,
        ApiError.SecretInCommand,
    ];

    /// <summary>The investigation or paused session that an ad hoc command belongs to.</summary>
    /// <param name="Held">The hosts that the paused session targets. A default array if the parent is an investigation.</param>
    private sealed record Parent(SessionId Id, string Ticket, EnvironmentProfile Profile, ImmutableArray<string> Held)
    {
        public bool IsRun => !Held.IsDefault;
    }

    private sealed record Request(
        AdHocCommand? Command, string? Runbook, ImmutableSortedDictionary<string, string> Inputs, string? Reason, string? Key);

    public void Map(IEndpointRouteBuilder routes)
    {
        Map(routes.MapGroup("/api/v1/investigations/{id}/commands"), OfInvestigation, "in an investigation");
        Map(routes.MapGroup("/api/v1/executions/{id}/commands"), OfRun, "on the hosts of a paused run");
    }

    private void Map(IEndpointRouteBuilder group, Func<HttpContext, bool, ValueTask<Parent?>> find, string what)
    {
        group.Post("", context => Start(context, find), new RouteDoc($"Run a command or runbook {what}")
        {
            Status = 201,
            Answer = typeof(SessionView),
            Body = new("CommandOfHandRequest", static body => Read(body)),
            BodyExample = Example,
            Codes = [.. Codes],
            Idempotent = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Post("/preview", context => Preview(context, find), new RouteDoc(
            $"Preview a command {what}. Returns the plan and required approvals without running anything")
        {
            Answer = typeof(PreviewSheet),
            Body = new("CommandOfHandPreview", static body => Read(body)),
            BodyExample = Example,
            Codes =
            [
                ApiError.InvestigationClosed, ApiError.NotPaused, ApiError.RunbookNotFound, ApiError.InputsInvalid, ApiError.SecretInCommand,
            ],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static Request Read(JsonBody body)
    {
        var then = body.Objects("then", "Additional commands to run afterward in the same run. One approval covers all of them", Following);
        var command = Command(body) with { Then = then };
        if (command.Then.Length >= AdHocCommand.MostTogether) body.Fail("then", $"must have at most {AdHocCommand.MostTogether - 1} items");
        var runbook = body.Name("runbook_id", "The ID of a saved runbook to run instead of a command", MaxName);
        if (string.IsNullOrWhiteSpace(command.Text) == runbook is null) body.Fail("command",
            "is required unless 'runbook_id' is set; specify only one of the two");
        return new(
            runbook is null ? command : null, runbook, PlanFields.Inputs(body),
            body.MaskedText("reason", "The reason for the command (shown to approvers)", SessionOrigin.MaxReason), IdempotencyKey.In(body));
    }

    private static AdHocCommand Following(JsonBody body)
    {
        var command = Command(body);
        if (string.IsNullOrWhiteSpace(command.Text)) body.Fail("command", "is required");
        return command;
    }

    private static AdHocCommand Command(JsonBody body)
    {
        var command = new AdHocCommand(body.Text("command", "The shell command to run", AdHocCommand.MaxText) ?? "")
        {
            Hosts = [.. body.Names("hosts", "Inventory hosts or selectors (default: a private sandbox on a worker)", MaxHosts, MaxName) ?? []],
            Become = body.Name("become", "The user to run the command as", MaxName),
            Timeout = body.Name("timeout", "The command timeout (default: 5m)", MaxName),
            Rollback = body.Text("rollback", "The shell command that rolls back the change", AdHocCommand.MaxText),
            NoRollback = body.MaskedText("no_rollback", "The reason why the change cannot be rolled back", SessionOrigin.MaxReason),
        };
        if (command is { Rollback: not null, NoRollback: not null }) body.Fail("no_rollback", "cannot be combined with a rollback");
        return command;
    }

    private async Task Start(HttpContext context, Func<HttpContext, bool, ValueTask<Parent?>> find)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Read(body);
        var key = IdempotencyKey.Read(context, body, request.Key);
        if (!await body.IsGood(context) || await RefuseSecretAsync(context, request) || await find(context, true) is not { } parent) return;
        if (await Plan(context, actor, parent, request) is not { } plan) return;
        var ask = new SessionAsk(plan)
        {
            Origin = CreateExecution.OriginOf(actor, request.Reason),
            ParentId = parent.Id,
            OnlyLooks = parent.IsRun,
        };
        await create.Start(context, ask, key is null ? null : new(key, body.Digest(), $"POST {context.Request.Path}"));
    }

    private async Task Preview(HttpContext context, Func<HttpContext, bool, ValueTask<Parent?>> find)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var request = Read(body);
        if (!await body.IsGood(context) || await RefuseSecretAsync(context, request)) return;
        if (await find(context, false) is { } parent && await Plan(context, actor, parent, request) is { } plan)
            await preview.Show(context, plan, parent.IsRun);
    }

    private async ValueTask<bool> RefuseSecretAsync(HttpContext context, Request request)
    {
        if (request.Command is null || CommandSecrets.Check(request.Command, redaction) is not { } refusal) return false;
        await ProblemAnswer.Write(context, refusal);
        return true;
    }

    private static async ValueTask<PlanRequest?> Plan(HttpContext context, Actor actor, Parent parent, Request request)
    {
        var command = request.Command;
        if (parent.IsRun && command is not null)
        {
            var restricted = PausedRunCommands.RestrictToHosts(command, parent.Held);
            if (restricted.Refusal is { } refusal)
            {
                await ProblemAnswer.Write(context, refusal);
                return null;
            }

            command = restricted.Item;
        }

        return new()
        {
            Actor = actor,
            TicketId = parent.Ticket,
            EnvironmentProfile = parent.Profile,
            RunbookId = request.Runbook,
            InputsJson = request.Inputs,
            Command = command,
            // Request one approval for all commands, so that the approver sees them on one page.
            ApproveOnce = command is { Then.IsEmpty: false },
        };
    }

    private async ValueTask<Parent?> OfInvestigation(HttpContext context, bool starts)
    {
        if (await investigations.FindOpen(context) is not { } found) return null;
        var actor = Caller.ActorOf(context);
        if (starts) await service.AddParticipantAsync(actor, found, context.RequestAborted);
        var investigation = found.Investigation;
        return new(investigation.InvestigationId, investigation.TicketId, investigation.EnvironmentProfile, default);
    }

    private async ValueTask<Parent?> OfRun(HttpContext context, bool starts)
    {
        if (await sessions.View(context) is not { } run) return null;
        if (PausedRunCommands.CheckPaused(run) is not { } refusal)
            return new(run.SessionId, run.TicketId, run.EnvironmentProfile, PausedRunCommands.ListHosts(run));
        await ProblemAnswer.Write(context, refusal);
        return null;
    }
}
