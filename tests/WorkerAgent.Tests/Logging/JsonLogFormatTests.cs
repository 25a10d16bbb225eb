using System.Diagnostics;
using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Logging;

public sealed partial class JsonLogFormatTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void E05_Log_ValueResemblesRecord_WritesSingleLine()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file))
            LogSessionText(logs.CreateLogger("Sample"), 7, "a\r\n{\"level\":\"ERROR\"}\u001b[2J", new InvalidOperationException("no\nmore"));
        var line = File.ReadAllLines(file).ShouldHaveSingleItem();
        var record = JsonDocument.Parse(line).RootElement;
        record.GetProperty("message").GetString().ShouldBe("session 7 said a\r\n{\"level\":\"ERROR\"}\u001b[2J");
        record.GetProperty("session_id").GetInt64().ShouldBe(7);
        record.GetProperty("event_id").GetInt64().ShouldBe(1);
        record.GetProperty("worker_id").GetString().ShouldBe("worker-1");
        record.GetProperty("level").GetString().ShouldBe("WARN");
    }

    [Fact]
    public void Log_EnumValue_IsUnquotedInMessageAndSnakeCaseInField()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file))
            LogStepEnded(logs.CreateLogger("Sample"), StepReason.ExitCode);
        var record = JsonDocument.Parse(File.ReadAllLines(file).ShouldHaveSingleItem()).RootElement;
        record.GetProperty("message").GetString().ShouldBe("ended: ExitCode");
        record.GetProperty("reason").GetString().ShouldBe("exit_code");
    }

    [Fact]
    public void Log_PropertyNameCollides_WritesNoDuplicateKeys()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file))
        {
            var log = logs.CreateLogger("Sample");
            using (log.BeginScope(new Dictionary<string, object> { ["session_id"] = 1, ["worker_id"] = "outer" }))
                LogWithReservedNames(log, "text", "high", "none", 7);
        }

        var record = JsonNode.Parse(File.ReadAllLines(file).ShouldHaveSingleItem())!.AsObject();
        // Reading a member materializes the whole object, which throws on duplicate keys.
        record["message"]!.ToString().ShouldBe("Sending text at high after none in 7");
        record["given_message"]!.ToString().ShouldBe("text");
        record["given_level"]!.ToString().ShouldBe("high");
        record["given_exception"]!.ToString().ShouldBe("none");
        record["session_id"]!.GetValue<long>().ShouldBe(7);
        record["worker_id"]!.ToString().ShouldBe("outer");
    }

    [Fact]
    public void Log_NullArgument_PrintsNullInMessage()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file))
            LogWithReservedNames(logs.CreateLogger("Sample"), "{Level}", null, "none", 7);
        JsonNode.Parse(File.ReadAllLines(file).ShouldHaveSingleItem())!["message"]!.ToString().ShouldBe("Sending {Level} at null after none in 7");
    }

    [Fact]
    public void MinimumLevel_LibraryCategory_IsWarningUnlessDebugIsSet()
    {
        using var defaultLogs = CreateLoggerFactory(Path.Combine(_folder, "usual.log"));
        using var debugLogs = CreateLoggerFactory(Path.Combine(_folder, "debug.log"), "debug");

        defaultLogs.CreateLogger("Cavra.Actors.Sample").IsEnabled(LogLevel.Information).ShouldBeTrue();
        defaultLogs.CreateLogger("Cavra.Actors.Sample").IsEnabled(LogLevel.Debug).ShouldBeFalse();
        defaultLogs.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Information).ShouldBeFalse();
        debugLogs.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Debug).ShouldBeTrue();
    }

    [Fact]
    public void Log_ValueFailsToFormat_StillWritesValidLines()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file))
        {
            var log = logs.CreateLogger("Sample");
            using (log.BeginScope(new Dictionary<string, object> { ["broken"] = new UnformattableValue() }))
                LogStepEnded(log, StepReason.ExitCode);
            log.LogInformation("after {Seconds:Q}", 1);
            LogStepEnded(log, StepReason.Timeout);
        }

        File.ReadAllLines(file).Select(line => JsonNode.Parse(line)!["message"]!.ToString())
            .ShouldBe(["ended: ExitCode", "a record could not be written: FormatException", "ended: Timeout"]);
    }

    [Fact]
    public void Log_AllValueTypes_MatchFormatOfEarlierReleases()
    {
        var file = Path.Combine(_folder, "worker.log");
        using var span = new Activity("test").SetParentId("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01").Start();
        using (var logs = CreateLoggerFactory(file))
        {
            var log = logs.CreateLogger("Sample");
            using var scope = log.BeginScope("a scope without fields");
            log.LogWarning(
                "{{{Seconds:0.0}}} {Names} {Wait} {IsNew} {Count,3} {SessionId}", 1.26, new[] { "a", "b" }, TimeSpan.FromSeconds(2), true, 5, "42");
            log.Log(LogLevel.Critical, new(2010, "Event"), new Dictionary<string, object?> { ["to"] = "running" }, null, (_, _) => "no {template}");
            log.LogWarning("Participant check thread has not completed for {Time}", TimeSpan.FromHours(3));
        }

        const string CommonSuffix = """ "category":"Sample","trace_id":"0af7651916cd43dd8448eb211c80319c"}""";
        File.ReadAllLines(file).Select(line => line[line.IndexOf("\"level\"", StringComparison.Ordinal)..]).ShouldBe([
            """ "level":"WARN","message":"{1.3} a, b 00:00:02 True   5 42","seconds":1.26,"names":"a, b","wait":"00:00:02","is_new":true,"count":5,"session_id":42,"worker_id":"worker-1","event_id":0,""".Trim() + CommonSuffix.Trim(),
            """ "level":"ERROR","message":"no {template}","to":"running","worker_id":"worker-1","event_id":2010,""".Trim() + CommonSuffix.Trim(),
        ]);
    }

    [Fact]
    public void CreateLoggerFactory_UnknownLevel_UsesInfoAndWarns()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = CreateLoggerFactory(file, "loud"))
            logs.CreateLogger("Sample").IsEnabled(LogLevel.Information).ShouldBeTrue();
        File.ReadAllLines(file).ShouldHaveSingleItem().ShouldContain("loud");
    }

    private static ILoggerFactory CreateLoggerFactory(string file, string? level = null) =>
        WorkerLoggingSetup.CreateLoggerFactory("worker-1", file, new ConfigurationBuilder().AddInMemoryCollection([new("LOG_LEVEL", level)]).Build());

    private sealed class UnformattableValue
    {
#pragma warning disable CA1065 // That is the test.
        public override string ToString() => throw new NotSupportedException();
#pragma warning restore CA1065
    }

    [LoggerMessage(1, LogLevel.Warning, "session {SessionId} said {Text}")]
    private static partial void LogSessionText(ILogger logger, long sessionId, string text, Exception error);

    [LoggerMessage(3, LogLevel.Warning, "Sending {Message} at {Level} after {Exception} in {SessionId}")]
    private static partial void LogWithReservedNames(ILogger logger, string message, string? level, string exception, long sessionId);

    [LoggerMessage(2, LogLevel.Information, "ended: {Reason}")]
    private static partial void LogStepEnded(ILogger logger, StepReason reason);
}
