using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Handles commands on a session: approve, directive, answer, pause, cancel and rollback. Each command responds with the updated session.
/// </summary>
internal sealed class SessionCommands(
    IGrainFactory grains, OwnSession own, IdempotentRequests requests, AccountLimits accounts, VoteAuthorizer votes, EdgeAudit audit)
{
    private const int MaxReason = 2000;
    private const int MaxName = 200;
    private static readonly TableShape ValueShape = new(
        "Values for the fields that the step asks for, keyed by name", new WordShape("", int.MaxValue), int.MaxValue);

    public static DecideStep Vote(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.Integer("step_number",
            "The step number. If the approval covers several steps, specify any one of them", int.MinValue, int.MaxValue, required: true) ?? 0,
        Approved = body.Flag("approved", "Set to true to approve or false to reject", required: true) ?? false,
        Notes = body.MaskedText("notes", "A comment", MaxReason),
        ApproverRole = body.Name("approver_role", "The role in which you approve or reject the step. You must have this role", MaxName),
        ApprovalId = body.Name("approval_id", "The ID of the approval task that you reviewed", MaxName) is { } id ? new ApprovalId(id) : null,
        Digest = body.Name("digest", "The digest of the steps that you reviewed", MaxName),
    };

    public static GiveDirective Directive(JsonBody body, Actor actor) =>
        new(body.OneOf<DirectiveKind>("directive", "The action to take", required: true) ?? default, Reason(body)) { Actor = actor };

    public static AnswerStep AnswerStep(JsonBody body, Actor actor) => new()
    {
        Actor = actor,
        StepNumber = body.Integer("step_number", "The number of the manual step", int.MinValue, int.MaxValue, required: true) ?? 0,
        QuestionId = body.Integer("question_id", "The ID of the question being answered (the run's 'question_id'). The answer is rejected if a different question is open", 1, int.MaxValue),
        Answer = body.Text("answer", "One of the allowed answers. Optional if the step allows only one answer", 100),
        Values = Values(body),
        CouldNot = body.MaskedText("could_not", "The reason why the step could not be completed", MaxReason),
        Notes = body.MaskedText("notes", "An optional comment", MaxReason),
    };

    public static PauseSession Pause(JsonBody body, Actor actor) => new(Reason(body))
    {
        Actor = actor,
        When = body.OneOf<PauseAt>("when",
            "When to pause: after the current step (or the hosts it is running on), after the current hosts finish all their steps, "
                + "or immediately (now)") ?? PauseAt.Step,
    };

    public static CancelSession Cancel(JsonBody body, Actor actor) => new(Reason(body)) { Actor = actor };

    public static RollBackSession RollBack(JsonBody body, Actor actor) =>
        new(body.Integer("step_number", "Roll back only this step", int.MinValue, int.MaxValue), Reason(body)) { Actor = actor };

    /// <summary>Reads a command from the request body, authorizes it, executes it on the session and writes the response.</summary>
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
        // Enforce tenant isolation here as well, before the command reaches the session grain.
        if (await own.View(context) is not { } before) return;
        if (accounts.Scope(actor, before.RunbookId, before.Environment) is { } outside)
        {
            await ProblemAnswer.Write(context, outside);
            return;
        }

        if (command is DecideStep vote)
        {
            if (await AuthorizeOrWriteProblemAsync(context, vote, before) is not { } authorised) return;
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

    /// <summary>Returns the authorized vote, or null after writing an error response.</summary>
    private async ValueTask<DecideStep?> AuthorizeOrWriteProblemAsync(HttpContext context, DecideStep vote, SessionView session)
    {
        var outcome = await votes.AuthorizeAsync(vote, session);
        if (outcome.Refusal is not { } refusal) return outcome.Item;
        // Audit self-approval explicitly. EdgeAudit skips this error code because the session normally records it.
        if (refusal.Code == ApiError.SelfApproval) await audit.Forbidden(context, vote.Actor, refusal.Code);
        await ProblemAnswer.Write(context, refusal);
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
            else body.Fail("values." + value.Name, "must be a string, number or boolean");
        }

        return values.ToImmutable();
    }

    private static string Reason(JsonBody body) => body.MaskedText("reason", "The reason", MaxReason, required: true) ?? "";
}
