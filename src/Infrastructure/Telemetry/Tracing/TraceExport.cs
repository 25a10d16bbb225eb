using System.Collections;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Cavra.Actors.Telemetry.Tracing;

/// <summary>
/// Sends spans where the standard OpenTelemetry variables say (<c>OTEL_EXPORTER_OTLP_ENDPOINT</c> and the others). Without an address nothing
/// listens, and a span that nobody hears is never made.
/// </summary>
public static class TraceExport
{
    private const string SourceName = "Cavra.Actors";

    /// <summary>The source of the product's spans. Grain code has one of the same name.</summary>
    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>
    /// Begins to export; null when no address is given or the variables switch it off. What is gathered goes out when it is disposed of.
    /// </summary>
    /// <param name="service">The service's name, unless <c>OTEL_SERVICE_NAME</c> gives one.</param>
    /// <param name="instance">Which of them it is: a worker's id, a host's machine.</param>
    public static IDisposable? Start(string service, string instance)
    {
        if (!IsWanted(Environment.GetEnvironmentVariable)) return null;
        return Export(Sdk.CreateTracerProviderBuilder(), service, instance, more: []).Build();
    }

    /// <summary>The same for a process with a host, which ends the export after all its other services.</summary>
    /// <param name="services">The host's services; those added before these still run when the last span goes out.</param>
    /// <param name="service">The service's name, unless <c>OTEL_SERVICE_NAME</c> gives one.</param>
    /// <param name="instance">Which of them it is.</param>
    /// <param name="within">Sources whose spans count only within others: alone, they would be traces of a heartbeat each.</param>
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
            // The later wins: what the variables say.
            .SetResourceBuilder(
                ResourceBuilder.CreateEmpty().AddService(service, serviceInstanceId: instance).AddTelemetrySdk().AddEnvironmentVariableDetector()
            )
            .AddSource([SourceName, "Microsoft.AspNetCore", .. more])
            .AddProcessor(new RootlessSpans(more))
            .AddOtlpExporter();

    /// <summary>The standard variables, for the configuration of a host: there the exporter looks for them.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> Variables() =>
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(variable => ((string)variable.Key).StartsWith("OTEL_", StringComparison.Ordinal))
            .Select(variable => KeyValuePair.Create((string)variable.Key, (string?)variable.Value));

    /// <summary>Whether the variables ask for spans.</summary>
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
