using System.Net.Sockets;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests the <c>writable</c> paths of a read-only step end to end, from the worker's command validation to the real sandbox.</summary>
public sealed class ReadOnlyPathTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>, IDisposable
{
    // Only the owner can access this folder.
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-read-only-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(null)]
    [InlineData("host")]
    public async Task ReadOnlyStep_ReadsAsTheOwner_AndCannotWrite(string? connector)
    {
        await File.WriteAllTextAsync($"{_folder}/note", "private\n");
        var step = CreateStep($"cat {_folder}/note; touch {_folder}/new || rm {_folder}/note || true", _folder) with { Connector = connector };

        var output = await RunAsync(step);

        output.Text("stdout").ShouldBe("private\n");
        output.Text("stderr").ShouldContain("Read-only file system");
        Directory.GetFiles(_folder).ShouldBe([$"{_folder}/note"]);
    }

    /// <summary>Plans from earlier releases also lack the read-only flag.</summary>
    [Fact]
    public async Task StepWithoutTheFlag_Writes()
    {
        await RunAsync(CreateStep($"touch {_folder}/new", _folder) with { EnforceReadOnly = false });

        File.Exists($"{_folder}/new").ShouldBeTrue();
    }

    [Fact]
    public async Task SocketInAReadOnlyPath_AcceptsConnections()
    {
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_folder}/db"));
        listener.Listen();

        await RunAsync(CreateStep($"python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect(\"{_folder}/db\")'", _folder));

        using var accepted = await listener.AcceptAsync().WaitAsync(SandboxFixture.Generous);
    }

    [Fact]
    public async Task SqliteWalDatabase_IsRead_AndOtherPathsStayReadOnly()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/sqlite3"), "sqlite3 is not installed");
        var (database, logs) = ($"{_folder}/a.db", Directory.CreateDirectory($"{_folder}/logs").FullName);
        var create = CreateStep($"sqlite3 {database} 'pragma journal_mode=wal; create table t (n); insert into t values (42)'", _folder);
        await RunAsync(create with { EnforceReadOnly = false });
        File.Exists(database + "-shm").ShouldBeFalse("the reader must have to create it");

        var output = await RunAsync(CreateStep($"sqlite3 {database} 'select n from t'; touch {logs}/new || true", logs, _folder));

        output.Text("stdout").ShouldBe("42\n");
        Directory.GetFiles(logs).ShouldBeEmpty();
    }

    private static PlannedStep CreateStep(string script, params string[] writable) =>
        StandIn.Step(1, script) with { Writable = [.. writable], EnforceReadOnly = true };

    private async Task<RecordingObserver> RunAsync(PlannedStep step)
    {
        var assignment = StandIn.Assignment(1, step);
        var check = new StepCommandValidator(new WorkerId("worker-1"), new AllowingPolicy(), new WorkerStepDigestCalculator(), new WritablePathValidator([]));
        var (run, refused) = check.ValidateAndPrepare(
            assignment, assignment.RunbookSteps[0], StandIn.Command(assignment, 1), sandbox.NewWorkFolder());
        run.ShouldNotBeNull(refused?.Detail);
        var output = new RecordingObserver();
        var end = await sandbox.Executor().RunStepAsync(run, output, CancellationToken.None).WaitAsync(SandboxFixture.Generous);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.Detail + output.Text("stderr"));
        return output;
    }

    /// <summary>Simulates a policy that wrongly classifies a command as read-only.</summary>
    private sealed class AllowingPolicy : IStepPolicy
    {
        public string? GetDenialReason(AssignFrame assignment, PlannedStep step, bool isRollback) => null;
    }
}
