using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The commands on a session: approve, directive, pause, cancel, rollback. Each answers the session afterwards.</summary>
internal sealed class SessionCommands(IGrainFactory grains, OwnSession own, IdempotentRequests requests, AccountLimits accounts, EdgeAudit audit)
{
    private const int MaxReason = 2000;
    private const int MaxName = 200;
    private static readonly TableShape ValueShape = new("What it wants to know, by name", new WordShape("", int.MaxValue), int.MaxValue);

    /// <summary>Reads the body of <c>POST .../approve</c>.</summary>
    public static DecideStep Vote(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.Integer("step_number", "Any step of the gate", int.MinValue, int.MaxValue, required: true) ?? 0,
        Approved = body.Flag("approved", "For or against", required: true) ?? false,
        Notes = body.MaskedText("notes", "Why", MaxReason),
        ApproverRole = body.Name("approver_role", "The role in which the vote counts; must be held", MaxName),
        ApprovalId = body.Name("approval_id", "The task that was seen", MaxName) is { } id ? new ApprovalId(id) : null,
        Digest = body.Name("digest", "The digest that was seen", MaxName),
    };

    /// <summary>Reads the body of <c>POST .../directive</c>.</summary>
    public static GiveDirective Directive(JsonBody body, Actor actor) =>
        new(body.OneOf<DirectiveKind>("directive", "What to do", required: true) ?? default, Reason(body)) { Actor = actor };

    /// <summary>Reads the body of <c>POST .../answer</c>.</summary>
    public static AnswerStep AnswerStep(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.Integer("step_number", "The step that asks", int.MinValue, int.MaxValue, required: true) ?? 0,
        QuestionId = body.Integer("question_id", "The run's question_id; the answer is refused if another question is open", 1, int.MaxValue),
        Answer = body.Text("answer", "One of its answers; may be absent where there is only one", 100),
        Values = Values(body),
        CouldNot = body.MaskedText("could_not", "Why it could not be done", MaxReason),
        Notes = body.MaskedText("notes", "What else there is to say", MaxReason),
    };

    /// <summary>Reads the body of <c>POST .../pause</c>.</summary>
    public static PauseSession Pause(JsonBody body, Actor actor) => new(Reason(body))
    {
        Actor = actor,
        When = body.OneOf<PauseAt>("when", "What ends first: the step or its running hosts, all steps for these hosts, or nothing (now)") ?? PauseAt.Step,
    };

    /// <summary>Reads the body of <c>POST .../cancel</c>.</summary>
    public static CancelSession Cancel(JsonBody body, Actor actor) => new(Reason(body)) { Actor = actor };

    /// <summary>Reads the body of <c>POST .../rollback</c>.</summary>
    public static RollBackSession RollBack(JsonBody body, Actor actor) =>
        new(body.Integer("step_number", "Only this step", int.MinValue, int.MaxValue), Reason(body)) { Actor = actor };

    /// <summary>Carries out what a body asks for.</summary>
    public async Task Run(HttpContext context, int status, Func<JsonBody, Actor, SessionCommand> read)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        var trace = RequestTrace.Of(context);
        var command = read(body, actor) with { Idempotency = mark, TraceId = trace.TraceId, Traceparent = trace.Traceparent };
        if (!await body.IsGood(context)) return;
        // The tenant wall stands here too, before the session is asked to do anything.
        if (await own.View(context) is not { } before) return;
        if (accounts.Scope(actor, before.RunbookId, before.Environment) is { } outside)
        {
            await ProblemAnswer.Write(context, outside);
            return;
        }

        if (command is DecideStep vote)
        {
            if (await Authorised(context, vote, before) is not { } authorised) return;
            command = authorised;
        }

        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async answerRefusal =>
        {
            var reply = await grains.GetGrain<IExecutionSession>(before.SessionId.Value).Execute(command);
            RequestTrace.Link(reply.Traceparent);
            if (reply.Refusal is null && !reply.Replayed && reply.View is { } view)
            {
                await Answer.Json(context, status, await own.WithOutputs(view, context.RequestAborted));
                return true;
            }

            if (answerRefusal) await (reply.Refusal is { } refusal ? ProblemAnswer.Write(context, refusal) : OwnSession.Missing(context));
            return answerRefusal;
        });
    }

    /// <summary>
    /// An admin's vote counts under the break-glass in force for the session's ticket. Who is an approver as well votes as one unless the role admin
    /// is named. Null with 403 answered, also to those who have seen a token of the service account that started the session.
    /// </summary>
    private async ValueTask<DecideStep?> Authorised(HttpContext context, DecideStep vote, SessionView session)
    {
        var actor = vote.Actor;
        if (accounts.HasSeenTokenFor(actor, session.RequestedBy, session.CreatedAt))
        {
            await audit.Forbidden(context, actor, "self_approval");
            await ProblemAnswer.Write(context, "self_approval", $"Who made a token of {session.RequestedBy} may not decide on what it started.");
            return null;
        }

        if (!actor.Holds(Roles.Admin) || (actor.Holds(Roles.Approver) && vote.ApproverRole != Roles.Admin)) return vote;
        if (await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).ActiveFor(session.TicketId) is { } glass) return vote with { BreakGlass = glass };
        if (actor.Holds(Roles.Approver)) return vote;
        await ProblemAnswer.Write(
            context,
            "forbidden",
            $"An admin decides only while break-glass is in force for the ticket, and none is for {session.TicketId}."
        );
        return null;
    }

    private static ImmutableSortedDictionary<string, string> Values(JsonBody body)
    {
        var values = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        if (body.Element("values", ValueShape) is not { } given) return values.ToImmutable();
        foreach (var value in given.EnumerateObject())
        {
            if (value.Value.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False)
                values[value.Name] = value.Value.ValueKind == JsonValueKind.String ? value.Value.GetString()! : value.Value.GetRawText();
            else body.Fail("values." + value.Name, "must be text, a number or a boolean");
        }

        return values.ToImmutable();
    }

    private static string Reason(JsonBody body) => body.MaskedText("reason", "Why", MaxReason, required: true) ?? "";
}
