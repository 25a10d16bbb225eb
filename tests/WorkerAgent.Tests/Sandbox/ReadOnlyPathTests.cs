using System.Net.Sockets;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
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
    public async Task ReadOnlyStep_WritablePath_CanReadAsOwnerButNotWrite(string? connector)
    {
        await File.WriteAllTextAsync($"{_folder}/note", "private\n");
        var step = CreateStep($"cat {_folder}/note; touch {_folder}/new || rm {_folder}/note || true", _folder) with { Connector = connector };

        var output = await ValidateAndRunStepAsync(step);

        output.GetText("stdout").ShouldBe("private\n");
        output.GetText("stderr").ShouldContain("Read-only file system");
        Directory.GetFiles(_folder).ShouldBe([$"{_folder}/note"]);
    }

    /// <summary>Plans from earlier releases also lack the read-only flag.</summary>
    [Fact]
    public async Task Step_ReadOnlyNotEnforced_CanWrite()
    {
        await ValidateAndRunStepAsync(CreateStep($"touch {_folder}/new", _folder) with { EnforceReadOnly = false });

        File.Exists($"{_folder}/new").ShouldBeTrue();
    }

    [Fact]
    public async Task ReadOnlyStep_SocketInPath_CanConnect()
    {
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint($"{_folder}/db"));
        listener.Listen();

        await ValidateAndRunStepAsync(CreateStep($"python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect(\"{_folder}/db\")'", _folder));

        using var accepted = await listener.AcceptAsync().WaitAsync(SandboxFixture.WaitTimeout);
    }

    [Fact]
    public async Task ReadOnlyStep_SqliteWalDatabase_IsReadableWithoutOtherWrites()
    {
        TestPrograms.RequireInUsr("sqlite3");
        var (database, logs) = ($"{_folder}/a.db", Directory.CreateDirectory($"{_folder}/logs").FullName);
        var create = CreateStep($"sqlite3 {database} 'pragma journal_mode=wal; create table t (n); insert into t values (42)'", _folder);
        await ValidateAndRunStepAsync(create with { EnforceReadOnly = false });
        File.Exists(database + "-shm").ShouldBeFalse("the reader must have to create it");

        var output = await ValidateAndRunStepAsync(CreateStep($"sqlite3 {database} 'select n from t'; touch {logs}/new || true", logs, _folder));

        output.GetText("stdout").ShouldBe("42\n");
        Directory.GetFiles(logs).ShouldBeEmpty();
    }

    private static PlannedStep CreateStep(string script, params string[] writable) =>
        OrchestratorStandIn.CreateStep(1, script) with { Writable = [.. writable], EnforceReadOnly = true };

    private async Task<RecordingStepObserver> ValidateAndRunStepAsync(PlannedStep step)
    {
        var assignment = OrchestratorStandIn.CreateAssignment(1, step);
        var validator = new StepCommandValidator(
            new WorkerId("worker-1"), new AllowAllStepPolicy(), new WorkerStepDigestCalculator(), new WritablePathValidator([]));
        var (execution, refusal) = validator.ValidateAndPrepare(
            assignment, assignment.RunbookSteps[0], OrchestratorStandIn.CreateCommand(assignment, 1), sandbox.CreateWorkFolder());
        execution.ShouldNotBeNull(refusal?.Detail);
        var output = new RecordingStepObserver();
        var result = await sandbox.CreateExecutor().RunStepAsync(execution, output, CancellationToken.None).WaitAsync(SandboxFixture.WaitTimeout);
        result.Outcome.ShouldBe(StepOutcome.Succeeded, result.Detail + output.GetText("stderr"));
        return output;
    }

    /// <summary>Simulates a policy that wrongly classifies a command as read-only.</summary>
    private sealed class AllowAllStepPolicy : IStepPolicy
    {
        public bool AllowsEstimate(AssignFrame assignment, PlannedStep read) => true;

        public string? GetDenialReason(AssignFrame assignment, PlannedStep step, bool isRollback) => null;

        public string? GetSecretDenialReason(AssignFrame assignment, PlannedStep revealed, bool isRollback) => null;
    }
}
