using Microsoft.Extensions.Configuration;
using Serilog;
using Serilog.Configuration;
using Serilog.Sinks.OpenTelemetry;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>Settings for a sink that sends records to an OpenTelemetry collector over OTLP.</summary>
internal sealed class OpenTelemetrySinkSettings : LogSinkSettings
{
    private readonly string _endpoint;
    private readonly OtlpProtocol _protocol;
    private readonly Dictionary<string, string> _headers = new(StringComparer.OrdinalIgnoreCase);
    private readonly ImmutableArray<KeyValuePair<string, string>> _resourceAttributes;

    internal OpenTelemetrySinkSettings(IConfigurationSection entry)
        : base(entry, "endpoint", "protocol", "headers", "resourceAttributes")
    {
        _endpoint = Arguments.GetSection("endpoint").ReadRequiredUrl();
        _protocol = Arguments.GetSection("protocol").ReadEnum<OtlpProtocol>() ?? OtlpProtocol.Grpc;
        _resourceAttributes = Arguments.GetSection("resourceAttributes").ReadKeyValuePairs();
        using var request = new HttpRequestMessage();
        foreach (var header in Arguments.GetSection("headers").ReadChildren())
        {
            var value = _headers[header.Key] = header.ReadHeaderValue() ?? throw header.CreateError("needs a value.");
            if (!request.Headers.TryAddWithoutValidation(header.Key, value)) throw header.CreateError("is not a valid name for a request header.");
        }
    }

    // For a value such as "Bearer TOKEN", the secret is the last word.
    internal override IEnumerable<string> Secrets => _headers.Values.Select(value => value.Split(' ')[^1]);

    internal override IDisposable ConfigureSink(LoggerSinkConfiguration writeTo, ServerLogOptions options, Action<string> reportFailure)
    {
        var handler = new SinkHttpHandler(reportFailure);
        // Ignore the `OTEL_` variables, which configure traces. They would override the endpoint and send this sink's headers to another
        // server.
        writeTo.OpenTelemetry(
            sink =>
            {
                (sink.Endpoint, sink.Protocol, sink.Headers, sink.HttpMessageHandler) = (_endpoint, _protocol, _headers, handler);
                sink.IncludedData = IncludedData.TraceIdField | IncludedData.SpanIdField | IncludedData.SpecRequiredResourceAttributes;
                sink.BatchingOptions.QueueLimit = QueueSize;
                sink.ResourceAttributes["service.name"] = options.ServiceName;
                sink.ResourceAttributes["service.instance.id"] = options.ProcessName;
                foreach (var (name, value) in _resourceAttributes) sink.ResourceAttributes[name] = value;
            },
            ignoreEnvironment: true);
        return handler;
    }
}
