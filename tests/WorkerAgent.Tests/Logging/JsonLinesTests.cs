using System.Text.Json.Nodes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Logging;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Tests.Logging;

public sealed partial class JsonLinesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-log-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void E05_ValueThatLooksLikeARecord_StaysOneRecord()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = WorkerLogs.Open("worker-1", file, null))
            LogSample(logs.CreateLogger("Sample"), 7, "a\r\n{\"level\":\"ERROR\"}\u001b[2J", new InvalidOperationException("no\nmore"));
        var line = File.ReadAllLines(file).ShouldHaveSingleItem();
        var record = JsonDocument.Parse(line).RootElement;
        record.GetProperty("message").GetString().ShouldBe("session 7 said a\r\n{\"level\":\"ERROR\"}\u001b[2J");
        record.GetProperty("session_id").GetInt64().ShouldBe(7);
        record.GetProperty("event_id").GetInt64().ShouldBe(1);
        record.GetProperty("worker_id").GetString().ShouldBe("worker-1");
        record.GetProperty("level").GetString().ShouldBe("WARN");
    }

    [Fact]
    public void Code_IsReadWithoutQuotesInTheMessage_AndIsAWordOfTheEventsBeside()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = WorkerLogs.Open("worker-1", file, null))
            LogEnd(logs.CreateLogger("Sample"), StepReason.ExitCode);
        var record = JsonDocument.Parse(File.ReadAllLines(file).ShouldHaveSingleItem()).RootElement;
        record.GetProperty("message").GetString().ShouldBe("ended: ExitCode");
        record.GetProperty("reason").GetString().ShouldBe("exit_code");
    }

    [Fact]
    public void NameThatALibraryGivesAValue_IsNeverASecondTimeInTheLine()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = WorkerLogs.Open("worker-1", file, null))
        {
            var log = logs.CreateLogger("Sample");
            using (log.BeginScope(new Dictionary<string, object> { ["session_id"] = 1, ["worker_id"] = "outer" }))
                LogLibrary(log, "text", "high", "none", 7);
        }

        var record = JsonNode.Parse(File.ReadAllLines(file).ShouldHaveSingleItem())!.AsObject();
        // Reading a member makes the whole object, which throws for a name that is there twice.
        record["message"]!.ToString().ShouldBe("Sending text at high after none in 7");
        record["given_message"]!.ToString().ShouldBe("text");
        record["given_level"]!.ToString().ShouldBe("high");
        record["given_exception"]!.ToString().ShouldBe("none");
        record["session_id"]!.GetValue<long>().ShouldBe(7);
        record["worker_id"]!.ToString().ShouldBe("outer");
    }

    [Fact]
    public void Null_IsAWordInTheMessage()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = WorkerLogs.Open("worker-1", file, null))
            LogLibrary(logs.CreateLogger("Sample"), "{Level}", null, "none", 7);
        JsonNode.Parse(File.ReadAllLines(file).ShouldHaveSingleItem())!["message"]!.ToString().ShouldBe("Sending {Level} at null after none in 7");
    }

    [Fact]
    public void Levels_OfLibrariesBeginAtWarnings_UnlessMoreIsAskedFor()
    {
        using var usual = WorkerLogs.Open("worker-1", Path.Combine(_folder, "usual.log"), null);
        using var debug = WorkerLogs.Open("worker-1", Path.Combine(_folder, "debug.log"), "debug");

        usual.CreateLogger("Cavra.Actors.Sample").IsEnabled(LogLevel.Information).ShouldBeTrue();
        usual.CreateLogger("Cavra.Actors.Sample").IsEnabled(LogLevel.Debug).ShouldBeFalse();
        usual.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Information).ShouldBeFalse();
        debug.CreateLogger("Orleans.Runtime.Silo").IsEnabled(LogLevel.Debug).ShouldBeTrue();
    }

    [Fact]
    public void ValueThatCannotBePutIntoWords_FailsNothing_AndSpoilsNoLine()
    {
        var file = Path.Combine(_folder, "worker.log");
        using (var logs = WorkerLogs.Open("worker-1", file, null))
        {
            var log = logs.CreateLogger("Sample");
            using (log.BeginScope(new Dictionary<string, object> { ["broken"] = new Speechless() }))
                LogEnd(log, StepReason.ExitCode);
            LogEnd(log, StepReason.Timeout);
        }

        File.ReadAllLines(file).Select(line => JsonNode.Parse(line)!["message"]!.ToString())
            .ShouldBe(["a record could not be written: NotSupportedException", "ended: Timeout"]);
    }

    private sealed class Speechless
    {
#pragma warning disable CA1065 // That is the test.
        public override string ToString() => throw new NotSupportedException();
#pragma warning restore CA1065
    }

    [LoggerMessage(1, LogLevel.Warning, "session {SessionId} said {Text}")]
    private static partial void LogSample(ILogger logger, long sessionId, string text, Exception error);

    [LoggerMessage(3, LogLevel.Warning, "Sending {Message} at {Level} after {Exception} in {SessionId}")]
    private static partial void LogLibrary(ILogger logger, string message, string? level, string exception, long sessionId);

    [LoggerMessage(2, LogLevel.Information, "ended: {Reason}")]
    private static partial void LogEnd(ILogger logger, StepReason reason);
}
