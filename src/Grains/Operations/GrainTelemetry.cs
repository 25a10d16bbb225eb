using Cavra.Actors.Grains.Dispatch;
using Cavra.Actors.Grains.Hooks;
using Cavra.Actors.Grains.Schedules;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Operations;

/// <summary>
/// What grains tell operators. Needs a <see cref="System.Diagnostics.Metrics.Meter"/> and loggers; grains run without any of it too.
/// </summary>
public static class GrainTelemetry
{
    /// <summary>Adds it.</summary>
    public static IServiceCollection AddGrainTelemetry(this IServiceCollection services) =>
        services.AddSingleton<SessionTelemetry>().AddSingleton<DispatchMetrics>().AddSingleton<ScheduleMetrics>().AddSingleton<WaitMetrics>();

    /// <summary>
    /// Makes the instruments, so that a host that has just started shows every metric and not only those of what has happened since.
    /// </summary>
    public static void Begin(IServiceProvider services)
    {
        _ = services.GetRequiredService<SessionTelemetry>();
        _ = services.GetRequiredService<DispatchMetrics>();
        _ = services.GetRequiredService<ScheduleMetrics>();
        _ = services.GetRequiredService<WaitMetrics>();
    }
}
