using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Credentials;

/// <summary>
/// Tests the credential lifecycle on a worker with real sandboxes (E09). A credential is fetched, exposed only to its step, renewed, and
/// revoked after the step's processes exit.
/// </summary>
[Trait("Tier", "Slow")]
public sealed partial class StepCredentialLeaseTests(RealVaultFixture vault) : WorkerTestBase, IClassFixture<RealVaultFixture>
{
    private const string Secret = "planted-value-4711";

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_database is not null)
            await _database.DisposeAsync();
    }

    [Fact]
    public async Task Step_LocalCredential_IsExposedOnlyInFileAndVariable()
    {
        Orchestrator.GrantLeases = run => GrantLocalCredential(run, "cred-a", Secret);
        await StartWorkerAsync();
        var step = CreateStep(
            "stat -c '%a %s' /run/cavra/credentials/cred-a; test \"$PGPASSWORD\" = \"$(cat \"$PASSWORD_FILE\")\" && echo same; echo \"it is $PGPASSWORD\"; while [ ! -e go ]; do sleep 0.05; done",
            new CredentialUse("cred-a", "PGPASSWORD", 300) { PathEnv = "PASSWORD_FILE" }
        );
        var (assignment, command) = await AssignAndSendFirstStepAsync(step);
        await Orchestrator.WaitForFrameAsync<StepStartedFrame>();

        FindSecretInOtherProcesses(Secret).ShouldBeEmpty();
        await UnblockStepAsync();
        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();

        result.Reason.ShouldBeNull(result.Detail);
        result.Stdout!.TrimEnd().ShouldBe("400 18\nsame\nit is ***");
        Orchestrator.GetOutput(command).ShouldNotContain("planted");
        result.CredentialIds.ShouldBe(["cred-a"]);
        assignment.Credentials.ShouldBeEmpty();
        await StopWorkerAsync();
        FindFilesContaining(Secret).ShouldBeEmpty();
    }

    [Fact]
    public async Task E09_Step_Finished_RevokesLeaseBeforeReportingResult()
    {
        GrantedLeaseCollection? granted = null;
        Orchestrator.GrantLeases = run => granted = GrantLocalCredential(run, "cred-a", Secret);
        var resultsWhenRevoked = -1;
        Orchestrator.OnLeaseUpdate = update =>
            resultsWhenRevoked = update.News == LeaseChange.Revoked
                ? Orchestrator.ReceivedFrames.OfType<StepResultFrame>().Count()
                : resultsWhenRevoked;
        await StartWorkerAsync();
        await AssignAndSendFirstStepAsync(CreateStep("true", new CredentialUse("cred-a", null, 300)));

        await Orchestrator.WaitForFrameAsync<StepResultFrame>();

        resultsWhenRevoked.ShouldBe(0);
        Should.Throw<ObjectDisposedException>(() => granted!.Items[0].Value!.GetSpan().Length);
    }

    [Fact]
    public async Task Step_LeaseIsLostInAnOutage_WaitsAndRuns()
    {
        var errors = new Queue<string>(["unavailable", "lease_replayed"]);
        Orchestrator.GrantLeases = run => run.LostLeases == 0
            ? throw new OrchestratorClientException(errors.Dequeue(), "not now")
            : GrantLocalCredential(run, "cred-a", Secret);
        await StartWorkerAsync();

        await AssignAndSendFirstStepAsync(CreateStep("echo ran", new CredentialUse("cred-a", null, 300)));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout.ShouldBe("ran\n");
    }

    [Fact]
    public async Task E09_Step_LeaseDenied_DoesNotStart()
    {
        await StartWorkerAsync();
        await AssignAndSendFirstStepAsync(CreateStep("echo ran", new CredentialUse("cred-a", null, 300)));

        var result = await Orchestrator.WaitForFrameAsync<StepResultFrame>();

        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.CredentialError));
        result.Detail!.ShouldContain("cred-a");
        result.CredentialIds.ShouldBeEmpty();
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task Step_CredentialContainsNul_WorksAsFileButNotAsVariable()
    {
        Orchestrator.GrantLeases = run => GrantLocalCredential(run, "cred-a", "with\0nul");
        await StartWorkerAsync();
        await AssignAndSendFirstStepAsync(
            CreateStep("wc -c </run/cavra/credentials/cred-a", new CredentialUse("cred-a", null, 300)),
            CreateStep("true", new CredentialUse("cred-a", "KEY", 300)) with
            {
                Number = 2,
            }
        );
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Stdout!.TrimEnd().ShouldBe("8");

        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(_assignment!, 2));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.CredentialError);
    }

    [Fact]
    public async Task Step_VaultNotConfigured_ErrorNamesMissingSetting()
    {
        await StartWorkerAsync();
        Orchestrator.GrantLeases = run => CreateLeaseCollection(run, CreateDatabaseLease(run, "cred-db"));
        await AssignAndSendFirstStepAsync(CreateStep("echo ran", new CredentialUse("cred-db", null, 300)));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Detail!.ShouldContain("CAVRA_VAULT__ADDRESS");
    }

    [Fact]
    public async Task Step_PutOnHoldAfterWorkerLeaseLapsedDuringFetch_NeverStarts()
    {
        Clock = new SteppedTimestampProvider();
        var fetched = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Orchestrator.GrantLeases = run =>
        {
            Orchestrator.MayStart = false;
            Clock.Advance(TimeSpan.FromMinutes(1));
            fetched.SetResult();
            return GrantLocalCredential(run, "cred-a", Secret);
        };
        await StartWorkerAsync();
        var (assignment, command) = await AssignAndSendFirstStepAsync(CreateStep("echo run >note", new CredentialUse("cred-a", null, 300)));
        await fetched.Task.WaitAsync(OrchestratorStandIn.WaitTimeout);

        await Orchestrator.SendFrameAsync(command with { Hold = true });
        // Frames are handled in order, so this refusal shows that the hold has arrived.
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment with { AssignmentId = new("asg-9-9") }, 1));
        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).AssignmentId.Value.ShouldBe("asg-9-9");
        Orchestrator.MayStart = true;

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.Cancelled);
        Orchestrator.ReceivedFrames.OfType<StepStartedFrame>().ShouldBeEmpty();
        File.Exists(Path.Combine(GetWorkFolder(1), "note")).ShouldBeFalse();
    }

    private AssignFrame? _assignment;

    private static PlannedStep CreateStep(string script, params CredentialUse[] uses) =>
        OrchestratorStandIn.CreateStep(1, script) with { Credentials = [.. uses] };

    private async Task<(AssignFrame Assignment, CommandFrame Command)> AssignAndSendFirstStepAsync(params PlannedStep[] steps)
    {
        _assignment = OrchestratorStandIn.CreateAssignment(1, steps);
        (await Orchestrator.AssignSessionAsync(_assignment)).Ok.ShouldBeTrue();
        var command = OrchestratorStandIn.CreateCommand(_assignment, 1);
        await Orchestrator.SendFrameAsync(command);
        return (_assignment, command);
    }

    private Task UnblockStepAsync() => File.WriteAllTextAsync(Path.Combine(GetWorkFolder(1), "go"), "");

    private static string CreateLeaseId(CredentialRun run, string credentialId) =>
        CredentialLease.CreateLeaseId(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback, credentialId);

    private static GrantedLeaseCollection CreateLeaseCollection(CredentialRun run, params GrantedLease[] items)
    {
        var leases = new GrantedLeaseCollection();
        foreach (var item in items) leases.Add(item);
        return leases;
    }

    private static GrantedLeaseCollection GrantLocalCredential(CredentialRun run, string credentialId, string value)
    {
        var secret = SecretBuffer.Create(Encoding.UTF8.GetByteCount(value));
        Encoding.UTF8.GetBytes(value, secret.GetSpan());
        return CreateLeaseCollection(run, new GrantedLease(CreateLeaseId(run, credentialId), credentialId, 300, CredentialSource.Local, secret));
    }

    private static GrantedLease CreateKvLease(CredentialRun run, string credentialId) =>
        new(CreateLeaseId(run, credentialId), credentialId, 300, CredentialSource.VaultKv, null) { VaultMount = "secret", VaultPath = "app/db", VaultField = "password" };

    private GrantedLease CreateDatabaseLease(CredentialRun run, string credentialId) =>
        new(CreateLeaseId(run, credentialId), credentialId, 300, CredentialSource.VaultDatabase, null) { VaultMount = "database", VaultPath = _role };

    /// <summary>
    /// Returns the <c>/proc</c> files that expose the secret in the arguments or environment of a process outside the step's PID namespace.
    /// </summary>
    private static List<string> FindSecretInOtherProcesses(string secret)
    {
        var ownPidNamespace = new FileInfo("/proc/self/ns/pid").LinkTarget;
        var bytes = Encoding.UTF8.GetBytes(secret);
        var leaks = new List<string>();
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(p => int.TryParse(Path.GetFileName(p), out _)))
        {
            try
            {
                if (new FileInfo(process + "/ns/pid").LinkTarget != ownPidNamespace)
                    continue;
                foreach (var file in new[] { "environ", "cmdline" })
                    if (File.ReadAllBytes($"{process}/{file}").AsSpan().IndexOf(bytes) >= 0)
                        leaks.Add($"{process}/{file}");
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The process has exited.
            }
        }

        return leaks;
    }

    private List<string> FindFilesContaining(string secret)
    {
        var bytes = Encoding.UTF8.GetBytes(secret);
        return
        [
            .. Directory
                .EnumerateFiles(Path.Combine(Folder, "data"), "*", SearchOption.AllDirectories)
                .Where(file => new FileInfo(file).LinkTarget is null && File.ReadAllBytes(file).AsSpan().IndexOf(bytes) >= 0),
        ];
    }
}
