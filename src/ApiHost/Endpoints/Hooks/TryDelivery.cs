using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Hooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Handles <c>POST /api/v1/hooks/{id}/test</c>. Evaluates a recorded delivery without starting sessions or storing anything.</summary>
internal sealed class TryDelivery(ReceiveDelivery deliveries, IGrainFactory grains, ISessionReader sessions, TimeProvider time)
{
    private const int MaxTried = 20;

    /// <summary>Responds with 200 and the predicted outcome of each alert.</summary>
    public async Task Handle(HttpContext context, Hook hook)
    {
        if (await RequestBody.Bytes(context, optional: false) is not { } body) return;
        using var document = RequestBody.Parse(body, out var problem);
        var signedAt = time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var read = document is null ? null : AlertReader.Read(hook.Kind, document.RootElement, signedAt);
        if (read is not { Problem: null })
        {
            problem ??= $"The body is not a valid {WireNames<HookKind>.Name(hook.Kind)} payload: {read!.Problem}.";
            await ProblemAnswer.Write(context, ApiError.MalformedBody, problem);
            return;
        }

        var tried = ImmutableArray.CreateBuilder<TriedAlert>();
        foreach (var alert in read.Alerts.Take(MaxTried))
        {
            var shown = await Try(hook, deliveries.Route(hook, [alert])[0], context.RequestAborted);
            tried.Add(shown with { Rules = deliveries.Explain(hook, alert) });
        }

        await Answer.Json(context, StatusCodes.Status200OK, new HookTrial(read.Alerts.Length, tried.ToImmutable()));
    }

    private async Task<TriedAlert> Try(Hook hook, RoutedAlert alert, CancellationToken cancellationToken)
    {
        var shown = new TriedAlert
        {
            Fingerprint = alert.Fingerprint,
            Status = alert.Status,
            Summary = alert.Summary,
            Outcome = alert.Status == AlertStatus.Resolved ? AlertOutcome.Resolved : AlertOutcome.Noted,
            Rule = alert.Rule,
            AlsoFits = alert.AlsoFits,
        };
        if (alert.Status != AlertStatus.Firing) return shown;
        if (alert.Run is not { } run) return shown with { Outcome = alert.Problem ?? AlertOutcome.NoRule, Detail = alert.Detail };
        var request = new PlanRequest
        {
            Actor = HookCaller.ActorOf(hook, null),
            TicketId = run.TicketId,
            RunbookId = run.RunbookId,
            EnvironmentProfile = run.EnvironmentProfile ?? default,
            DerivesProfile = run.EnvironmentProfile is null,
            InputsJson = run.InputsJson,
        };
        var reply = await grains.GetGrain<IRunbookCatalog>(hook.Tenant.Value).Plan(request);
        var isBroken = await SessionStarter.BreakGlassFor(grains, request, reply) is not null;
        shown = shown with
        {
            TicketId = run.TicketId,
            RunbookId = reply.Plan?.RunbookId ?? run.RunbookId,
            EnvironmentProfile = reply.Plan?.EnvironmentProfile ?? run.EnvironmentProfile,
            Inputs = run.InputsJson.ToImmutableSortedDictionary(i => i.Key, i => JsonElement.Parse(i.Value)),
            Approvals = reply.Plan?.Gates.Count(g => !g.Automatic) ?? 0,
        };
        if (reply.Problems.Length > 0 && !isBroken) return Refused(shown, reply.Problems[0]);
        return await sessions.LiveSession(hook.Tenant, run.TicketId, cancellationToken) is { } live
            ? Refused(shown, Refusal.Of(ApiError.TicketBusy,
                $"The ticket already has an active run ({live}). An alert is added to an existing run only if that run was started by the "
                    + "same alert."))
            : shown with { Outcome = AlertOutcome.Started };
    }

    private static TriedAlert Refused(TriedAlert alert, Refusal refusal) =>
        alert with { Outcome = AlertOutcome.Refused, Code = refusal.Code, Detail = refusal.Explained() };
}
