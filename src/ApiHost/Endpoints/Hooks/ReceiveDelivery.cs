using System.Runtime.CompilerServices;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Handles <c>POST /hooks/{id}</c>. Authenticates a delivery, parses its alerts, applies the hook's rules and responds with the outcome.
/// </summary>
internal sealed class ReceiveDelivery(
    IHookDirectory hooks, DeliveryCheck check, EdgeAudit audit, IGrainFactory grains, ApiSettings settings, HookMetrics metrics) : IDisposable
{
    /// <summary>
    /// The maximum number of deliveries that this server handles concurrently. Excess deliveries are rejected, and providers retry them.
    /// </summary>
    private const int MaxAtOnce = 256;

    private const int MaxKeptBody = 8 * 1024;
    private readonly Redactor _redactor = new(settings.Redaction);

    // Cache routers by hook instance. Editing a hook replaces the instance, so a cached router is never stale.
    private readonly ConditionalWeakTable<Hook, HookRouter> _routers = [];
    private int _atOnce;

    /// <inheritdoc/>
    public void Dispose() => _redactor.Dispose();

    /// <summary>
    /// Responds with 202 and the delivery record, or with 200 for a duplicate delivery. An error response means that no session was
    /// started.
    /// </summary>
    public async Task Handle(HttpContext context)
    {
        if (hooks.Find(context.Request.RouteValues["id"] as string ?? "") is not { } hook)
        {
            audit.Unauthorized(context);
            await ProblemAnswer.Write(context, ApiError.NotFound, "No webhook exists at this URL.");
            return;
        }

        try
        {
            if (Interlocked.Increment(ref _atOnce) > MaxAtOnce)
                await ProblemAnswer.Write(context, ApiError.Overloaded, "Too many concurrent deliveries. Retry this delivery.");
            else await Receive(context, hook);
        }
        finally
        {
            Interlocked.Decrement(ref _atOnce);
        }
    }

    /// <summary>Applies the hook's rules to each alert and redacts the alert summaries.</summary>
    public ImmutableArray<RoutedAlert> Route(Hook hook, ImmutableArray<Alert> alerts)
    {
        var router = _routers.GetValue(hook, h => new(h.Rules));
        return [.. alerts.Select(a => router.Route(a, _redactor.Text(a.Summary)))];
    }

    /// <summary>Explains why each of the hook's rules does or does not match an alert.</summary>
    public ImmutableArray<RuleTrial> Explain(Hook hook, Alert alert) => _routers.GetValue(hook, h => new(h.Rules)).Explain(alert, _redactor.Text);

    private async Task Receive(HttpContext context, StoredHook hook)
    {
        var ip = Caller.AddressOf(context);
        var actor = HookCaller.ActorOf(hook.Hook, ip);
        async Task Refuse(HttpContext _, ApiError code, string detail)
        {
            metrics.Refused(hook.Hook, code);
            await audit.Forbidden(context, actor, code, detail);
            await ProblemAnswer.Write(context, code, detail);
        }

        var signs = HookSecrets.SignsBodies(hook.Hook.Kind);
        if (!signs && DeliveryCheck.PasswordProblem(context.Request, hook) is { } wrong)
        {
            await Refuse(context, ApiError.Unauthorized, wrong);
            return;
        }

        if (await RequestBody.Bytes(context, optional: false, Refuse) is not { } body) return;
        var signature = signs ? check.Signature(context.Request, hook, body.Span) : default;
        if (signature.Problem is { } unsigned)
        {
            await Refuse(context, ApiError.Unauthorized, unsigned);
            return;
        }

        using var document = RequestBody.Parse(body, out var problem);
        var read = document is null ? null : AlertReader.Read(hook.Hook.Kind, document.RootElement, signature.SignedAt);
        if (read is not { Problem: null })
        {
            await Refuse(context, ApiError.MalformedBody,
                problem ?? $"The body is not a valid {hook.Hook.Kind.WireName()} payload: {read!.Problem}.");
            return;
        }

        var trace = RequestTrace.Of(context);
        var received = HookCaller.Received(hook.Hook, ip, Route(hook.Hook, read.Alerts), Kept(body.Span)) with
        {
            DeliveryKey = signature.Key,
            TraceId = trace.TraceId,
            Traceparent = trace.Traceparent,
        };
        var delivery = await grains.GetGrain<IHookReceiver>(hook.Hook.HookId).Receive(received);
        metrics.Taken(hook.Hook, delivery);
        await Answer.Json(context, delivery.Repeated ? StatusCodes.Status200OK : StatusCodes.Status202Accepted, delivery);
    }

    // Redact before truncating, because the redactor cannot recognize a partial secret. Text far beyond the truncation point does not need
    // to be scanned.
    private string Kept(ReadOnlySpan<byte> body)
    {
        var text = _redactor.Text(Encoding.UTF8.GetString(body[..Math.Min(body.Length, 2 * MaxKeptBody)]));
        return text.Length <= MaxKeptBody ? text : text[..(char.IsHighSurrogate(text[MaxKeptBody - 1]) ? MaxKeptBody - 1 : MaxKeptBody)] + "...";
    }
}
