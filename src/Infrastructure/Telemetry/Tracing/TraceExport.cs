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
public static class TraceExport
{
    private const string SourceName = "Cavra.Actors";

    /// <summary>The activity source for Cavra's spans. The grains use a separate source with the same name.</summary>
    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>
    /// Starts exporting spans. Returns null if no endpoint is configured or export is disabled. Dispose the result to flush pending spans.
    /// </summary>
    /// <param name="service">The service name, unless <c>OTEL_SERVICE_NAME</c> overrides it.</param>
    /// <param name="instance">The service instance ID: a worker ID or a server's machine name.</param>
    public static IDisposable? Start(string service, string instance)
    {
        if (!IsWanted(Environment.GetEnvironmentVariable)) return null;
        return Export(Sdk.CreateTracerProviderBuilder(), service, instance, more: []).Build();
    }

    /// <summary>Adds span export to a .NET host, which flushes pending spans at shutdown.</summary>
    /// <param name="services">The host's services. Services added earlier are still running when the last span is exported.</param>
    /// <param name="service">The service name, unless <c>OTEL_SERVICE_NAME</c> overrides it.</param>
    /// <param name="instance">The service instance ID.</param>
    /// <param name="within">
    /// Sources whose spans are exported only if they have a parent. Otherwise every heartbeat would become a trace.
    /// </param>
    public static IServiceCollection AddTraceExport(
        this IServiceCollection services,
        string service,
        string instance,
        params ImmutableArray<string> within
    )
    {
        if (!IsWanted(Environment.GetEnvironmentVariable)) return services;
        services.AddOpenTelemetry().WithTracing(builder => Export(builder, service, instance, within));
        return services;
    }

    private static TracerProviderBuilder Export(TracerProviderBuilder builder, string service, string instance, ImmutableArray<string> more) =>
        builder
            // Add the environment variable detector last so that its values take precedence.
            .SetResourceBuilder(
                ResourceBuilder.CreateEmpty().AddService(service, serviceInstanceId: instance).AddTelemetrySdk().AddEnvironmentVariableDetector()
            )
            .AddSource([SourceName, "Microsoft.AspNetCore", .. more])
            .AddProcessor(new RootlessSpans(more))
            .AddOtlpExporter();

    /// <summary>
    /// Returns the <c>OTEL_</c> environment variables. Add them to the host's configuration, which is where the exporter reads them.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> Variables() =>
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => ((string)variable.Key).StartsWith("OTEL_", StringComparison.Ordinal))
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value));

    /// <summary>Returns whether the environment variables enable span export.</summary>
    internal static bool IsWanted(Func<string, string?> variable)
    {
        if (
            string.Equals(variable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase)
            || variable("OTEL_TRACES_EXPORTER") is { Length: > 0 } and not "otlp"
        )
            return false;
        return !string.IsNullOrWhiteSpace(variable("OTEL_EXPORTER_OTLP_ENDPOINT"))
            || !string.IsNullOrWhiteSpace(variable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"));
    }
}
