using Microsoft.Extensions.Configuration;
using Serilog;
using Serilog.Configuration;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>Settings for a sink that sends records to a Seq server.</summary>
internal sealed class SeqSinkSettings : LogSinkSettings
{
    private readonly string _serverUrl;
    private readonly string? _apiKey;

    internal SeqSinkSettings(IConfigurationSection entry)
        : base(entry, "serverUrl", "apiKey")
    {
        _serverUrl = Arguments.GetSection("serverUrl").ReadRequiredUrl();
        _apiKey = Arguments.GetSection("apiKey").ReadHeaderValue();
    }

    internal override IEnumerable<string> Secrets => _apiKey is null ? [] : [_apiKey];

    internal override IDisposable ConfigureSink(LoggerSinkConfiguration writeTo, ServerLogOptions options, Action<string> reportFailure)
    {
        var handler = new SinkHttpHandler(reportFailure);
        writeTo.Seq(_serverUrl, apiKey: _apiKey, messageHandler: handler, queueSizeLimit: QueueSize, formatProvider: CultureInfo.InvariantCulture);
        return handler;
    }
}
