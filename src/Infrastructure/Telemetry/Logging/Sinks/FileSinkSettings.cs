using Microsoft.Extensions.Configuration;
using Serilog;
using Serilog.Configuration;
using Serilog.Formatting;
using Serilog.Formatting.Display;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>Settings for a sink that writes records to a rolling file.</summary>
internal sealed class FileSinkSettings : LogSinkSettings
{
    private const long DefaultFileSize = 64L << 20;
    private const int DefaultFileCount = 31;

    private readonly string _path;
    private readonly ITextFormatter _formatter;
    private readonly RollingInterval _interval;
    private readonly long _maxFileSize;
    private readonly bool _rollsAtMaxSize;
    private readonly int _maxFileCount;

    internal FileSinkSettings(IConfigurationSection entry)
        : base(entry, "path", "outputTemplate", "rollingInterval", "fileSizeLimitBytes", "rollOnFileSizeLimit", "retainedFileCountLimit")
    {
        _path = Arguments.GetSection("path").ReadRequiredText();
        _formatter = Arguments.GetSection("outputTemplate").ReadText() is { } template
            ? new MessageTemplateTextFormatter(template, CultureInfo.InvariantCulture)
            : new JsonLinesFormatter();
        _interval = Arguments.GetSection("rollingInterval").ReadEnum<RollingInterval>() ?? RollingInterval.Infinite;
        _maxFileSize = Arguments.GetSection("fileSizeLimitBytes").ReadNumber(1024, 1L << 40) ?? DefaultFileSize;
        _rollsAtMaxSize = Arguments.GetSection("rollOnFileSizeLimit").ReadBoolean() ?? true;
        _maxFileCount = (int?)Arguments.GetSection("retainedFileCountLimit").ReadNumber(1, 10_000) ?? DefaultFileCount;
    }

    internal override IDisposable? ConfigureSink(LoggerSinkConfiguration writeTo, ServerLogOptions options, Action<string> reportFailure)
    {
        var path = Path.GetFullPath(_path.Replace("{process}", options.ProcessName, StringComparison.Ordinal));
        var setting = Arguments.GetSection("path");
        if (Path.EndsInDirectorySeparator(path) || Directory.Exists(path)) throw setting.CreateError(
            $"refers to the directory {path}. Add a file name.");
        if (path == options.FilePath) throw setting.CreateError($"refers to {path}, which is already the default log file. Choose another file.");
        var sink = new FileBatchSink(path, reportFailure, file => file.File(
            _formatter, path, fileSizeLimitBytes: _maxFileSize, buffered: true, rollingInterval: _interval,
            rollOnFileSizeLimit: _rollsAtMaxSize, retainedFileCountLimit: _maxFileCount));
        try
        {
            sink.EnsureDirectoryIsWritable();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw setting.CreateError($"refers to {path}, which cannot be written: {error.Message}");
        }

        writeTo.Sink(sink, new BatchingOptions { QueueLimit = QueueSize, BufferingTimeLimit = TimeSpan.FromSeconds(1) });
        return null;
    }
}
