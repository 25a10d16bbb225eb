using System.Runtime.CompilerServices;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Operations;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Handles <c>POST /hooks/{id}</c>. Authenticates a delivery, parses its alerts, applies the hook's rules and responds with the outcome.
/// </summary>
internal sealed class HookDeliveryHandler(
    IHookDirectory hooks, HookDeliveryVerifier verifier, DeniedRequestAuditor audit, IGrainFactory grains, ApiSettings settings,
    HookMetrics metrics, IRestoreHold restore) : IDisposable
{
    /// <summary>
    /// The maximum number of deliveries that this server handles concurrently. Excess deliveries are rejected, and providers retry them.
    /// </summary>
    private const int MaxConcurrentDeliveries = 256;

    private const int MaxStoredBodyLength = 8 * 1024;
    private readonly Redactor _redactor = new(settings.Redaction);

    // Cache routers by hook instance. Editing a hook replaces the instance, so a cached router is never stale.
    private readonly ConditionalWeakTable<Hook, HookRouter> _routers = [];
    private int _activeDeliveries;

    /// <inheritdoc/>
    public void Dispose() => _redactor.Dispose();

    /// <summary>
    /// Responds with 202 and the delivery record, or with 200 for a duplicate delivery. An error response means that no session was
    /// started.
    /// </summary>
    public async Task ReceiveDeliveryAsync(HttpContext context)
    {
        if (hooks.FindByHookId(context.Request.RouteValues["id"] as string ?? "") is not { } hook)
        {
            audit.RecordUnauthenticated(context);
            await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "No webhook exists at this URL.");
            return;
        }

        try
        {
            if (Interlocked.Increment(ref _activeDeliveries) > MaxConcurrentDeliveries)
                await ProblemResponseWriter.WriteAsync(context, ApiError.Overloaded, "Too many concurrent deliveries. Retry this delivery.");
            else await ProcessDeliveryAsync(context, hook);
        }
        finally
        {
            Interlocked.Decrement(ref _activeDeliveries);
        }
    }

    /// <summary>Applies the hook's rules to each alert and redacts the alert summaries.</summary>
    public ImmutableArray<RoutedAlert> RouteAlerts(Hook hook, ImmutableArray<Alert> alerts)
    {
        var router = _routers.GetValue(hook, h => new(h.Rules));
        return [.. alerts.Select(a => router.RouteAlert(a, _redactor.MaskText(a.Summary)))];
    }

    /// <summary>Explains why each of the hook's rules does or does not match an alert.</summary>
    public ImmutableArray<RuleTrial> ExplainRuleMatches(Hook hook, Alert alert) =>
        _routers.GetValue(hook, h => new(h.Rules)).ExplainMatches(alert, _redactor.MaskText);

    private async Task ProcessDeliveryAsync(HttpContext context, StoredHook hook)
    {
        var ip = AuthenticatedCaller.GetClientIpAddress(context);
        var actor = HookRequestFactory.CreateActor(hook.Hook, ip);
        async Task RejectDeliveryAsync(HttpContext _, ApiError code, string detail)
        {
            metrics.RecordRejectedDelivery(hook.Hook, code);
            await audit.RecordForbiddenAsync(context, actor, code, detail);
            await ProblemResponseWriter.WriteAsync(context, code, detail);
        }

        var usesSignature = HookSecretProtector.UsesBodySignature(hook.Hook.Kind);
        if (!usesSignature && HookDeliveryVerifier.VerifySharedSecret(context.Request, hook) is { } secretError)
        {
            await RejectDeliveryAsync(context, ApiError.Unauthorized, secretError);
            return;
        }

        if (await RequestBodyReader.ReadJsonBytesAsync(context, optional: false, RejectDeliveryAsync) is not { } body)
            return;
        var verification = usesSignature ? verifier.VerifySignature(context.Request, hook, body.Span) : default;
        if (verification.Problem is { } signatureError)
        {
            await RejectDeliveryAsync(context, ApiError.Unauthorized, signatureError);
            return;
        }

        using var document = RequestBodyReader.ParseStrictJson(body, out var problem);
        var parseResult = document is null ? null : AlertParser.Parse(hook.Hook.Kind, document.RootElement, verification.SignedAt);
        if (parseResult is not { Error: null })
        {
            await RejectDeliveryAsync(context, ApiError.MalformedBody,
                problem ?? $"The body is not a valid {hook.Hook.Kind.ToWireName()} payload: {parseResult!.Error}.");
            return;
        }

        if (await restore.CheckAsync(context.RequestAborted) is { } held)
        {
            await RejectDeliveryAsync(context, ApiError.RestoreUnconfirmed, held.Detail);
            return;
        }

        var received = HookRequestFactory.CreateReceivedAlerts(
            hook.Hook, ip, RouteAlerts(hook.Hook, parseResult.Alerts), RedactAndTruncateBody(body.Span));
        await AcceptDeliveryAsync(context, hook.Hook, received with { DeliveryKey = verification.DeduplicationKey });
    }

    private async Task AcceptDeliveryAsync(HttpContext context, Hook hook, ReceivedAlerts received)
    {
        var trace = RequestTrace.GetOrCreate(context);
        var delivery = await grains.GetGrain<IHookReceiver>(hook.HookId)
            .ReceiveDeliveryAsync(received with { TraceId = trace.TraceId, Traceparent = trace.Traceparent });
        metrics.RecordAcceptedDelivery(hook, delivery);
        await ApiResponseWriter.WriteJsonAsync(context, delivery.Repeated ? StatusCodes.Status200OK : StatusCodes.Status202Accepted, delivery);
    }

    // Redact before truncating, because the redactor cannot recognize a partial secret. Text far beyond the truncation point does not need
    // to be scanned.
    private string RedactAndTruncateBody(ReadOnlySpan<byte> body)
    {
        var text = _redactor.MaskText(Encoding.UTF8.GetString(body[..Math.Min(body.Length, 2 * MaxStoredBodyLength)]));
        return text.Length <= MaxStoredBodyLength
            ? text
            : text[..(char.IsHighSurrogate(text[MaxStoredBodyLength - 1]) ? MaxStoredBodyLength - 1 : MaxStoredBodyLength)] + "...";
    }
}
