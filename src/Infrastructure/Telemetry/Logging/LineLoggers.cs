using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>The loggers of a process: each record becomes one line of JSON (docs/reference/observability.md) in each sink.</summary>
/// <param name="level">The value of <c>CAVRA_LOG_LEVEL</c>.</param>
/// <param name="sinks">Closed with the loggers.</param>
/// <param name="workerId">The worker whose log it is; null for a host's.</param>
public sealed class LineLoggers(string? level, IReadOnlyList<LineSink> sinks, string? workerId = null) : ILoggerFactory
{
    // Orleans places each activation through Polly, which tells of each twice.
    private static readonly string[] Libraries = ["Microsoft", "Orleans", "Polly"];

    private readonly AsyncLocal<Scope?> _scope = new();

    private readonly LogLevel _least = level?.Trim().ToUpperInvariant() switch
    {
        "TRACE" => LogLevel.Trace,
        "DEBUG" => LogLevel.Debug,
        "WARN" => LogLevel.Warning,
        "ERROR" => LogLevel.Error,
        _ => LogLevel.Information,
    };

    /// <summary>Which messages are left out.</summary>
    public Func<string, bool>? IsNoise { get; init; }

    /// <summary>Of libraries only warnings and errors, unless somebody asks for more than the usual.</summary>
    public ILogger CreateLogger(string categoryName) => new Logger(
        this, categoryName, _least >= LogLevel.Information && Libraries.Contains(categoryName.Split('.')[0]) ? LogLevel.Warning : _least);

    /// <summary>The sinks are the only targets.</summary>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var sink in sinks) sink.Dispose();
    }

    private void Write<TState>(string category, LogLevel logLevel, EventId id, TState state, string message, Exception? exception)
    {
        if (IsNoise?.Invoke(message) == true) return;
        // Of a value that the record and what it is part of both give, the record's own counts.
        var line = JsonLines.Begin(logLevel, WithNulls(state) ?? message);
        line.AddAll(state);
        line.Add("event_id", id.Id);
        line.Add("category", category);
        for (var scope = _scope.Value; scope is not null; scope = scope.Outer) line.AddAll(scope.State);
        if (workerId is not null) line.Add("worker_id", workerId);
        Write(line.End(exception));
    }

    private void Write(ReadOnlySpan<byte> line)
    {
        for (var at = 0; at < sinks.Count; at++) sinks[at].Add(line);
    }

    /// <summary>The message of a record with a null among its values, for which generated formatters leave a gap; null for others.</summary>
    private static string? WithNulls<TState>(TState state)
    {
        if (state is not IReadOnlyList<KeyValuePair<string, object?>> values
            || values is not [.., { Key: "{OriginalFormat}", Value: string template }] || values.All(v => v.Value is not null))
            return null;
        return string.Concat(template.Split('{', '}').Select((part, at) => at % 2 == 0 ? part
            : Convert.ToString(values.FirstOrDefault(v => v.Key == part.Split(':')[0]).Value ?? "null", CultureInfo.InvariantCulture)));
    }

    private sealed class Logger(LineLoggers loggers, string category, LogLevel least) : ILogger
    {
        public IDisposable BeginScope<TState>(TState state)
            where TState : notnull => loggers._scope.Value = new(loggers._scope, state, loggers._scope.Value);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least && logLevel != LogLevel.None;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            try
            {
                loggers.Write(category, logLevel, eventId, state, formatter(state, exception), exception);
            }
            catch (Exception e)
            {
                // A value that cannot be put into words must not fail the work that it tells of.
                var line = JsonLines.Begin(logLevel, $"a record could not be written: {e.GetType().Name}");
                line.Add("event_id", eventId.Id);
                line.Add("category", category);
                loggers.Write(line.End());
            }
        }
    }

    private sealed record Scope(AsyncLocal<Scope?> Current, object State, Scope? Outer) : IDisposable
    {
        public void Dispose() => Current.Value = Outer;
    }
}
