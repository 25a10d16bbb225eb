using System.Collections;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Cavra.Actors.Telemetry.Tracing;

/// <summary>
/// Exports spans as configured by the standard OpenTelemetry variables, such as <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>. Without an endpoint
/// there is no listener, so no spans are created.
/// </summary>
public static class OtlpTracing
{
    private const string SourceName = "Cavra.Actors";

    /// <summary>The activity source for Cavra's spans. The grains use a separate source with the same name.</summary>
    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>
    /// Starts exporting spans. Returns null if no endpoint is configured or export is disabled. Dispose the result to flush pending spans.
    /// </summary>
    /// <param name="serviceName">The service name, unless <c>OTEL_SERVICE_NAME</c> overrides it.</param>
    /// <param name="instanceId">The service instance ID: a worker ID or a server's machine name.</param>
    public static IDisposable? StartExport(string serviceName, string instanceId)
    {
        if (!IsExportEnabled(Environment.GetEnvironmentVariable)) return null;
        return ConfigureTracing(Sdk.CreateTracerProviderBuilder(), serviceName, instanceId, childOnlySources: []).Build();
    }

    /// <summary>Adds span export to a .NET host, which flushes pending spans at shutdown.</summary>
    /// <param name="services">The host's services. Services added earlier are still running when the last span is exported.</param>
    /// <param name="serviceName">The service name, unless <c>OTEL_SERVICE_NAME</c> overrides it.</param>
    /// <param name="instanceId">The service instance ID.</param>
    /// <param name="childOnlySources">
    /// Sources whose spans are exported only if they have a parent. Otherwise every heartbeat would become a trace.
    /// </param>
    public static IServiceCollection AddTraceExport(
        this IServiceCollection services,
        string serviceName,
        string instanceId,
        params ImmutableArray<string> childOnlySources
    )
    {
        if (!IsExportEnabled(Environment.GetEnvironmentVariable)) return services;
        services.AddOpenTelemetry().WithTracing(builder => ConfigureTracing(builder, serviceName, instanceId, childOnlySources));
        return services;
    }

    private static TracerProviderBuilder ConfigureTracing(
        TracerProviderBuilder builder, string serviceName, string instanceId, ImmutableArray<string> childOnlySources) =>
        builder
            // Add the environment variable detector last so that its values take precedence.
            .SetResourceBuilder(
                ResourceBuilder.CreateEmpty().AddService(serviceName, serviceInstanceId: instanceId).AddTelemetrySdk()
                    .AddEnvironmentVariableDetector()
            )
            .AddSource([SourceName, "Microsoft.AspNetCore", .. childOnlySources])
            .AddProcessor(new RootSpanFilterProcessor(childOnlySources))
            .AddOtlpExporter();

    /// <summary>
    /// Returns the <c>OTEL_</c> environment variables. Add them to the host's configuration, which is where the exporter reads them.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> GetOtelVariables() =>
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => ((string)variable.Key).StartsWith("OTEL_", StringComparison.Ordinal))
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value));

    /// <summary>Returns whether the environment variables enable span export.</summary>
    internal static bool IsExportEnabled(Func<string, string?> getVariable)
    {
        if (
            string.Equals(getVariable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase)
            || getVariable("OTEL_TRACES_EXPORTER") is { Length: > 0 } and not "otlp"
        )
            return false;
        return !string.IsNullOrWhiteSpace(getVariable("OTEL_EXPORTER_OTLP_ENDPOINT"))
            || !string.IsNullOrWhiteSpace(getVariable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"));
    }
}
