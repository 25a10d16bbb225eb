using Cavra.Actors.Grains.Dispatch;
using Cavra.Actors.Grains.Hooks;
using Cavra.Actors.Grains.Schedules;
using Cavra.Actors.Grains.Sessions.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Operations;

/// <summary>
/// Registers grain metrics and logging. Requires a <see cref="System.Diagnostics.Metrics.Meter"/> and loggers. Grains also work without
/// this telemetry.
/// </summary>
public static class GrainTelemetry
{
    public static IServiceCollection AddGrainTelemetry(this IServiceCollection services) =>
        services.AddSingleton<SessionTelemetry>().AddSingleton<DispatchMetrics>().AddSingleton<ScheduleMetrics>().AddSingleton<AlertQueueMetrics>();

    /// <summary>Creates the instruments eagerly, so that a newly started server exposes every metric before any activity occurs.</summary>
    public static void InitializeInstruments(IServiceProvider services)
    {
        _ = services.GetRequiredService<SessionTelemetry>();
        _ = services.GetRequiredService<DispatchMetrics>();
        _ = services.GetRequiredService<ScheduleMetrics>();
        _ = services.GetRequiredService<AlertQueueMetrics>();
    }
}
