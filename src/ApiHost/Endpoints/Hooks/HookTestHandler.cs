using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Hooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Handles <c>POST /api/v1/hooks/{id}/test</c>. Evaluates a recorded delivery without starting sessions or storing anything.</summary>
internal sealed class HookTestHandler(HookDeliveryHandler deliveryHandler, IGrainFactory grains, ISessionReader sessions, TimeProvider time)
{
    private const int MaxEvaluatedAlerts = 20;

    /// <summary>Returns the predicted outcome of each alert.</summary>
    public async Task<ApiResult<HookTrial>> TestDeliveryAsync(HttpContext context, Hook hook)
    {
        if (await RequestBodyReader.ReadJsonBytesAsync(context, optional: false) is not { } body)
            return ApiResult<HookTrial>.ProblemWritten;
        using var document = RequestBodyReader.ParseStrictJson(body, out var problem);
        var signedAt = time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var parseResult = document is null ? null : AlertParser.Parse(hook.Kind, document.RootElement, signedAt);
        if (parseResult is not { Error: null })
        {
            problem ??= $"The body is not a valid {WireNames<HookKind>.GetName(hook.Kind)} payload: {parseResult!.Error}.";
            return Refusal.Create(ApiError.MalformedBody, problem);
        }

        var results = ImmutableArray.CreateBuilder<TriedAlert>();
        foreach (var alert in parseResult.Alerts.Take(MaxEvaluatedAlerts))
        {
            var result = await PredictAlertOutcomeAsync(hook, deliveryHandler.RouteAlerts(hook, [alert])[0], context.RequestAborted);
            results.Add(result with { Rules = deliveryHandler.ExplainRuleMatches(hook, alert) });
        }

        return new HookTrial(parseResult.Alerts.Length, results.ToImmutable());
    }

    private async Task<TriedAlert> PredictAlertOutcomeAsync(Hook hook, RoutedAlert alert, CancellationToken cancellationToken)
    {
        var result = new TriedAlert
        {
            Fingerprint = alert.Fingerprint,
            Status = alert.Status,
            Summary = alert.Summary,
            Outcome = alert.Status == AlertStatus.Resolved ? AlertOutcome.Resolved : AlertOutcome.Noted,
            Rule = alert.Rule,
            AlsoFits = alert.AlsoFits,
        };
        if (alert.Status != AlertStatus.Firing) return result;
        if (alert.Run is not { } sessionRequest)
            return result with { Outcome = alert.Problem ?? AlertOutcome.NoRule, Detail = alert.Detail };
        var request = new PlanRequest
        {
            Actor = HookRequestFactory.CreateActor(hook, null),
            TicketId = sessionRequest.TicketId,
            RunbookId = sessionRequest.RunbookId,
            EnvironmentProfile = sessionRequest.EnvironmentProfile ?? default,
            DerivesProfile = sessionRequest.EnvironmentProfile is null,
            InputsJson = sessionRequest.InputsJson,
        };
        request = request with { SecretOwner = request.Actor.Subject };
        var reply = await grains.GetGrain<IRunbookCatalog>(hook.Tenant.Value).PlanSessionAsync(request, cancellationToken);
        var hasBreakGlass = await SessionStarter.FindBreakGlassOverrideAsync(grains, request, reply) is not null;
        result = result with
        {
            TicketId = sessionRequest.TicketId,
            RunbookId = reply.Plan?.RunbookId ?? sessionRequest.RunbookId,
            EnvironmentProfile = reply.Plan?.EnvironmentProfile ?? sessionRequest.EnvironmentProfile,
            Inputs = GivenInputs.Mask(sessionRequest.InputsJson, reply.SecretInputs)
                .ToImmutableSortedDictionary(i => i.Key, i => JsonElement.Parse(i.Value)),
            Approvals = reply.Plan?.Gates.Count(g => !g.Automatic) ?? 0,
        };
        if (reply.Problems.Length > 0 && !hasBreakGlass) return MarkAsRefused(result, reply.Problems[0]);
        return await sessions.FindActiveSessionAsync(hook.Tenant, sessionRequest.TicketId, cancellationToken) is { } activeSessionId
            ? MarkAsRefused(result, Refusal.Create(ApiError.TicketBusy,
                $"The ticket already has an active run ({activeSessionId}). An alert can be added to that run only if it repeats the "
                    + "alert that started the run."))
            : result with { Outcome = AlertOutcome.Started };
    }

    private static TriedAlert MarkAsRefused(TriedAlert alert, Refusal refusal) =>
        alert with { Outcome = AlertOutcome.Refused, Code = refusal.Code, Detail = refusal.FormatWithFieldErrors() };
}
