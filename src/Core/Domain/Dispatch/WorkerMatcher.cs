using Cavra.Actors.Dispatch;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A matching rule that a worker fails, with a human-readable explanation.</summary>
internal readonly record struct UnmetRule(string Rule, string Detail);

/// <summary>
/// Determines whether a worker is eligible for a session, as a pure function of the worker, the request and the time. The <c>why</c>
/// diagnostic reports the first failing rule. Capacity and load are considered last.
/// </summary>
internal static class WorkerMatcher
{
    /// <summary>The last requirement that is checked, so a worker that fails it meets all the others.</summary>
    public const string SandboxProfileRule = "sandbox_profile";

    /// <summary>How long a worker stays ineligible after it was errored or offline.</summary>
    public static readonly TimeSpan UnhealthyCooldown = TimeSpan.FromSeconds(60);

    /// <summary>Returns the first rule that the worker fails, or null if it is eligible. Ignores load.</summary>
    public static UnmetRule? FindUnmetRule(WorkerView worker, DispatchRequest request, DateTimeOffset now) =>
        CheckTenantAndEngine(worker, request) ?? CheckFormat(worker) ?? CheckRequirements(worker, request) ?? CheckHealth(worker, now)
        ?? CheckAvailability(worker, request);

    /// <summary>Like <see cref="FindUnmetRule"/>, but also checks capacity last. Used for explanations shown to users.</summary>
    public static UnmetRule? FindUnmetRuleIncludingCapacity(WorkerView worker, DispatchRequest request, DateTimeOffset now) =>
        FindUnmetRule(worker, request, now)
        ?? (
            worker.CurrentLoad - worker.Waiting < worker.MaxConcurrency
                ? null
                : new("full", FormatInvariant($"is at capacity ({worker.CurrentLoad - worker.Waiting} of {worker.MaxConcurrency} runs)"))
        );

    /// <summary>Like <see cref="FindUnmetRule"/>, but ignores the worker's current health and availability.</summary>
    public static UnmetRule? FindUnmetRequirement(WorkerView worker, DispatchRequest request) =>
        CheckTenantAndEngine(worker, request) ?? CheckRequirements(worker, request);

    /// <summary>Returns when a recently unhealthy worker becomes eligible again, or null if it is not in its cooldown.</summary>
    public static DateTimeOffset? GetCooldownEnd(WorkerView worker, DateTimeOffset now) =>
        worker.LastBadAt + UnhealthyCooldown is { } cooldownEnd && cooldownEnd > now ? cooldownEnd : null;

    private static UnmetRule? CheckTenantAndEngine(WorkerView worker, DispatchRequest request)
    {
        if (!worker.Tenants.IsEmpty && !worker.Tenants.Contains(request.Tenant))
            return new("tenant", "does not serve this tenant");
        if (request.InProcess && !worker.InProcess)
            return new("engine", "cannot accept this run, which must use the server's built-in worker");
        return !request.InProcess && worker.InProcess
            ? new("engine", "is the server's built-in worker, which accepts only runs started with worker orchestration turned off")
            : null;
    }

    // Comes before the requirements, because the upgrade can add a missing capability.
    private static UnmetRule? CheckFormat(WorkerView worker) =>
        worker.State is WorkerState.Draining && WorkerFormat.FindMismatch(worker.Labels) is { } mismatch ? new("draining", mismatch) : null;

    private static UnmetRule? CheckRequirements(WorkerView worker, DispatchRequest request)
    {
        var requirements = request.Requirements;
        foreach (var capability in requirements.Capabilities)
        {
            if (!HasCapability(worker, capability))
                return new("capabilities", capability is WorkerPresetRules.Capability ? WorkerPresetRules.Problem : $"lacks the capability {capability}");
        }

        if ((CheckSegment(worker, requirements.NetworkSegment) ?? CheckSegment(worker, request.Segment)) is { } elsewhere)
            return elsewhere;
        if (!worker.Environments.Contains(request.Environment))
            return new("environment", $"does not serve {request.Environment.ToWireName()}");

        // Credential scope needs no rule here: the plan compiler encodes it in the environment and capabilities.
        return WorkerSandboxRules.FindProfileProblem(worker, request.SandboxProfile) is { } problem ? new(SandboxProfileRule, problem) : null;
    }

    private static UnmetRule? CheckSegment(WorkerView worker, string? required) =>
        required is null or WorkerRequirements.AnySegment || worker.NetworkSegment == WorkerRequirements.AnySegment
        || worker.NetworkSegment == required
            ? null
            : new("network_segment", $"is in network segment {worker.NetworkSegment}, but the run requires {required}");

    private static UnmetRule? CheckHealth(WorkerView worker, DateTimeOffset now)
    {
        if (!worker.Registered) return new("offline", "not registered");
        if (worker.State is WorkerState.Offline) return new("offline", worker.Reason ?? "no heartbeat");
        if (worker.State is WorkerState.Errored) return new("errored", worker.Reason ?? "reported a fault");
        return GetCooldownEnd(worker, now) is { } cooldownEnd
            ? new("recently_unhealthy",
                FormatInvariant($"was unhealthy or offline until {worker.LastBadAt:HH:mm:ss}; eligible again at {cooldownEnd:HH:mm:ss} UTC"))
            : null;
    }

    private static UnmetRule? CheckAvailability(WorkerView worker, DispatchRequest request)
    {
        if (worker.State is WorkerState.Draining) return new("draining", $"is draining: {worker.Reason ?? "it accepts no new runs"}");
        if (worker.Transport is null) return new("no_channel", "is not connected");
        return request.Requirements.MaxLatencyMs is { } maxLatency && worker.RoundTripMs is { } roundTrip && roundTrip > maxLatency
            ? new("latency", FormatInvariant($"has a round-trip time of {roundTrip} ms (limit: {maxLatency} ms)"))
            : null;
    }

    private static bool HasCapability(WorkerView worker, string capability) => worker.Capabilities.Contains(capability, StringComparer.Ordinal);

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
