using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Vault;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Credentials;

/// <summary>
/// Tests the credential lifecycle on a worker with real sandboxes (E09). A credential is fetched, exposed only to its step, renewed, and
/// revoked after the step's processes exit.
/// </summary>
[Trait("Tier", "Slow")]
public sealed partial class LeasedStepTests(RealVault vault) : AgentFixture, IClassFixture<RealVault>
{
    private const string Secret = "planted-value-4711";

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_database is not null)
            await _database.DisposeAsync();
    }

    [Fact]
    public async Task ALocalValue_IsInItsFileAndItsVariable_AndNowhereElse()
    {
        Orchestrator.Grants = run => Local(run, "cred-a", Secret);
        await Start();
        var step = Step(
            "stat -c '%a %s' /run/cavra/credentials/cred-a; test \"$PGPASSWORD\" = \"$(cat /run/cavra/credentials/cred-a)\" && echo same; echo \"it is $PGPASSWORD\"; while [ ! -e go ]; do sleep 0.05; done",
            new CredentialUse("cred-a", "PGPASSWORD", 300)
        );
        var (assignment, command) = await Command(step);
        await Orchestrator.Next<StepStartedFrame>();

        OutsideOfTheStep(Secret).ShouldBeEmpty();
        await Go();
        var result = await Orchestrator.Next<StepResultFrame>();

        result.Reason.ShouldBeNull(result.Detail);
        result.Stdout!.TrimEnd().ShouldBe("400 18\nsame\nit is ***");
        Orchestrator.Output(command).ShouldNotContain("planted");
        result.CredentialIds.ShouldBe(["cred-a"]);
        assignment.Credentials.ShouldBeEmpty();
        await Stop();
        OnDisk(Secret).ShouldBeEmpty();
    }

    [Fact]
    public async Task E09_TheLease_IsOverBeforeTheResultIsTold_AndTheValueIsWiped()
    {
        GrantedLeaseCollection? given = null;
        Orchestrator.Grants = run => given = Local(run, "cred-a", Secret);
        var resultsWhenRevoked = -1;
        Orchestrator.OnNote = note =>
            resultsWhenRevoked = note.News == LeaseChange.Revoked ? Orchestrator.All.OfType<StepResultFrame>().Count() : resultsWhenRevoked;
        await Start();
        await Command(Step("true", new CredentialUse("cred-a", null, 300)));

        await Orchestrator.Next<StepResultFrame>();

        resultsWhenRevoked.ShouldBe(0);
        Should.Throw<ObjectDisposedException>(() => given!.Items[0].Value!.GetSpan().Length);
    }

    [Fact]
    public async Task E09_WithoutALease_TheStepDoesNotStart()
    {
        await Start();
        await Command(Step("echo ran", new CredentialUse("cred-a", null, 300)));

        var result = await Orchestrator.Next<StepResultFrame>();

        (result.Status, result.Reason).ShouldBe((StepOutcome.Failed, StepReason.CredentialError));
        result.Detail!.ShouldContain("cred-a");
        result.CredentialIds.ShouldBeEmpty();
        Orchestrator.All.OfType<StepStartedFrame>().ShouldBeEmpty();
    }

    [Fact]
    public async Task AValueWithANul_GoesIntoAFile_AndNotIntoAVariable()
    {
        Orchestrator.Grants = run => Local(run, "cred-a", "with\0nul");
        await Start();
        await Command(
            Step("wc -c </run/cavra/credentials/cred-a", new CredentialUse("cred-a", null, 300)),
            Step("true", new CredentialUse("cred-a", "KEY", 300)) with
            {
                Number = 2,
            }
        );
        (await Orchestrator.Next<StepResultFrame>()).Stdout!.TrimEnd().ShouldBe("8");

        await Orchestrator.Send(StandIn.Command(_assignment!, 2));

        (await Orchestrator.Next<StepResultFrame>()).Reason.ShouldBe(StepReason.CredentialError);
    }

    [Fact]
    public async Task AWorkerWithoutVault_SaysSo()
    {
        await Start();
        Orchestrator.Grants = run => Of(run, Database(run, "cred-db"));
        await Command(Step("echo ran", new CredentialUse("cred-db", null, 300)));

        (await Orchestrator.Next<StepResultFrame>()).Detail!.ShouldContain("CAVRA_VAULT__ADDRESS");
    }

    private AssignFrame? _assignment;

    private static PlannedStep Step(string script, params CredentialUse[] uses) => StandIn.Step(1, script) with { Credentials = [.. uses] };

    private async Task<(AssignFrame Assignment, CommandFrame Command)> Command(params PlannedStep[] steps)
    {
        _assignment = StandIn.Assignment(1, steps);
        (await Orchestrator.Assign(_assignment)).Ok.ShouldBeTrue();
        var command = StandIn.Command(_assignment, 1);
        await Orchestrator.Send(command);
        return (_assignment, command);
    }

    private Task Go() => File.WriteAllTextAsync(Path.Combine(WorkFolder(1), "go"), "");

    private static string LeaseId(CredentialRun run, string id) =>
        CredentialLease.CreateLeaseId(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback, id);

    private static GrantedLeaseCollection Of(CredentialRun run, params GrantedLease[] items)
    {
        var leases = new GrantedLeaseCollection();
        foreach (var item in items) leases.Add(item);
        return leases;
    }

    private static GrantedLeaseCollection Local(CredentialRun run, string id, string value)
    {
        var secret = SecretBuffer.Create(Encoding.UTF8.GetByteCount(value));
        Encoding.UTF8.GetBytes(value, secret.GetSpan());
        return Of(run, new GrantedLease(LeaseId(run, id), id, 300, CredentialSource.Local, secret));
    }

    private static GrantedLease Kv(CredentialRun run, string id) =>
        new(LeaseId(run, id), id, 300, CredentialSource.VaultKv, null) { VaultMount = "secret", VaultPath = "app/db", VaultField = "password" };

    private GrantedLease Database(CredentialRun run, string id) =>
        new(LeaseId(run, id), id, 300, CredentialSource.VaultDatabase, null) { VaultMount = "database", VaultPath = _role };

    /// <summary>
    /// Returns the <c>/proc</c> files that expose the secret in the arguments or environment of a process outside the step's PID namespace.
    /// </summary>
    private static List<string> OutsideOfTheStep(string planted)
    {
        var own = new FileInfo("/proc/self/ns/pid").LinkTarget;
        var bytes = Encoding.UTF8.GetBytes(planted);
        var found = new List<string>();
        foreach (var process in Directory.EnumerateDirectories("/proc").Where(p => int.TryParse(Path.GetFileName(p), out _)))
        {
            try
            {
                if (new FileInfo(process + "/ns/pid").LinkTarget != own)
                    continue;
                foreach (var file in new[] { "environ", "cmdline" })
                    if (File.ReadAllBytes($"{process}/{file}").AsSpan().IndexOf(bytes) >= 0)
                        found.Add($"{process}/{file}");
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The process has exited.
            }
        }

        return found;
    }

    private List<string> OnDisk(string planted)
    {
        var bytes = Encoding.UTF8.GetBytes(planted);
        return
        [
            .. Directory
                .EnumerateFiles(Path.Combine(Folder, "data"), "*", SearchOption.AllDirectories)
                .Where(file => new FileInfo(file).LinkTarget is null && File.ReadAllBytes(file).AsSpan().IndexOf(bytes) >= 0),
        ];
    }
}
