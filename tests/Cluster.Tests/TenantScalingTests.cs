using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Grains.Runbooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Cluster.ClusterTestHarness;

namespace Cavra.Actors.Cluster;

/// <summary>No grain that a tenant's runs share makes them wait for each other without need (docs/adr/0040). Each test has its own tenant.</summary>
public sealed class TenantScalingTests(SharedClusterFixture fixture) : IClassFixture<SharedClusterFixture>
{
    private readonly TestGrainCluster _servers = fixture.Cluster.Servers;
    private readonly Actor _actor = new() { Subject = "otto", Tenant = new($"t{Guid.NewGuid():N}"), Roles = ["operator", "admin"] };

    private IRunbookCatalog Catalog => _servers.Client.GetGrain<IRunbookCatalog>(_actor.Tenant.Value);

    private ChangeAuthor Author => new(_actor, null);

    [Fact]
    public async Task StartSession_PlanningThreadsOfCatalogSiloBusy_StartsOnOtherSilo()
    {
        await SaveRunbookAsync("command: [df]");
        var address = await _servers.Client.GetGrain<IManagementGrain>(0).GetActivationAddress(Catalog);
        var busy = _servers.Silos.Single(silo => silo.GetRequiredService<ILocalSiloDetails>().SiloAddress.Equals(address));
        using var release = new ManualResetEventSlim();
        var blockers = Enumerable.Range(0, 8)
            .Select(_ => busy.GetRequiredService<IPlanThreads>().RunAsync(_actor.Tenant, () => release.Wait(WaitTimeout))).ToList();
        try
        {
            var starter = _servers.Silos.Single(silo => silo != busy).GetRequiredService<SessionStarter>();

            (await starter.StartSessionAsync(new(CreateRequest()))).View.ShouldNotBeNull();
        }
        finally
        {
            release.Set();
            await Task.WhenAll(blockers);
        }
    }

    [Fact]
    public async Task PlanSession_FromOneApiHost_UsesEverySilo()
    {
        await SaveRunbookAsync("command: [df]");
        using var lookups = fixture.Calls.Hold(nameof(IPlanSource.FindRunbookToPlanAsync));

        var plans = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PlanAsync(_servers.ClientServices)));

        await Poller.UntilAsync(() => lookups.Callers.Count == 20);
        lookups.Callers.Distinct().Count().ShouldBe(2);
        lookups.Dispose();
        (await plans).ShouldAllBe(reply => reply.Plan != null);
    }

    [Fact]
    public async Task PlanSession_RunbookChanged_EverySiloSeesChangeAtOnce()
    {
        await SaveRunbookAsync("command: [df]");
        await ShouldPlanOnEverySiloAsync(reply => reply.Plan!.Steps[0].Command.Argv.ShouldBe(["df"]));

        // The new runbook has the same ID and version number as the deleted one.
        (await Catalog.ChangeLifecycleAsync(new(_actor, "rb-test", RunbookLife.Removed, null, null))).Refusal.ShouldBeNull();
        await SaveRunbookAsync("command: [uptime]");
        await ShouldPlanOnEverySiloAsync(reply => reply.Plan!.Steps[0].Command.Argv.ShouldBe(["uptime"]));

        await SaveRunbookAsync("command: [date]");
        await ShouldPlanOnEverySiloAsync(reply => reply.Plan!.Steps[0].Command.Argv.ShouldBe(["date"]));

        await Catalog.ChangeLifecycleAsync(new(_actor, "rb-test", RunbookLife.Retired, "replaced", null));
        await ShouldPlanOnEverySiloAsync(reply => reply.Problems.ShouldHaveSingleItem().Code.ShouldBe(ApiError.RunbookRetired));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PlanSession_HostAddedThroughApiHost_EverySiloSeesItAtOnce(bool catalogMoves)
    {
        await SaveRunbookAsync("command: [df], hosts: role=web");
        await AddWebHostAsync("web-1");
        await ShouldPlanOnEverySiloAsync(reply => reply.Hosts.SelectMany(group => group.Names).ShouldBe(["web-1"]));

        await AddWebHostAsync("web-2");
        if (catalogMoves) await fixture.Cluster.DeactivateGrainAsync(Catalog);

        await ShouldPlanOnEverySiloAsync(reply => reply.Hosts.SelectMany(group => group.Names).ShouldBe(["web-1", "web-2"]));
    }

    [Fact]
    public async Task PlanSession_PolicyAcceptedThroughApiHost_EverySiloAppliesItAtOnce()
    {
        await SaveRunbookAsync("command: [df]");
        await ShouldPlanOnEverySiloAsync(reply => reply.Plan.ShouldNotBeNull());
        var proposals = ActivatorUtilities.CreateInstance<PolicyProposalService>(
            _servers.ClientServices, ActivatorUtilities.CreateInstance<PolicyProposer>(_servers.ClientServices));
        var policy = PolicyData.Load(PolicyData.Default.Text + "\n# changed\n", out _)!;
        var proposal = (await proposals.ProposePolicyAsync(Author, policy, "test", CancellationToken.None)).Item!;

        var admin = new ChangeAuthor(_actor with { Subject = "ada" }, null);
        (await proposals.DecideAsync(admin, proposal, ProposalState.Accepted, null, CancellationToken.None)).Refusal.ShouldBeNull();

        await ShouldPlanOnEverySiloAsync(reply => reply.Plan!.PolicyRevision.ShouldBe(policy.Revision));
    }

    [Fact]
    public async Task AcquireLocks_CheckOfAnotherTargetPending_DoesNotWaitForIt()
    {
        var locks = _servers.Client.GetGrain<ITargetLocks>(_actor.Tenant.Value);
        Task<TargetReply> AcquireAsync(long session, string target) => locks.AcquireLocksAsync(new(new(session), [target], DateTimeOffset.UnixEpoch));
        (await AcquireAsync(9001, "host:a")).Taken.ShouldBeTrue();
        using var checks = fixture.Calls.Hold(nameof(IExecutionSession.IsUsingTargetsAsync));
        var contended = AcquireAsync(9002, "host:a");
        await Poller.UntilAsync(() => !checks.Callers.IsEmpty);

        (await AcquireAsync(9003, "host:b")).Taken.ShouldBeTrue();

        contended.IsCompleted.ShouldBeFalse();
        checks.Dispose();
        // Run 9001 does not exist, so its lock is stale.
        (await contended).Taken.ShouldBeTrue();
    }

    [Fact]
    public async Task RequestWorker_UnmatchedSessionQueued_OthersReserveConcurrently()
    {
        await fixture.Cluster.AddWorkerAsync("worker-direct");
        var dispatcher = _servers.Client.GetGrain<IDispatch>(DispatchKeys.ForEnvironment(_actor.Tenant, TargetEnvironment.Dev));
        await Poller.UntilAsync(async () => (await dispatcher.RequestWorkerAsync(CreateDispatchRequest(9100))).Worker is not null);
        (await dispatcher.RequestWorkerAsync(CreateDispatchRequest(9101, "missing"))).Worker.ShouldBeNull();
        using var reservations = fixture.Calls.Hold(nameof(IAgentWorker.ReserveSlotAsync));

        var requests = Task.WhenAll(
            dispatcher.RequestWorkerAsync(CreateDispatchRequest(9102)), dispatcher.RequestWorkerAsync(CreateDispatchRequest(9103)));

        await Poller.UntilAsync(() => reservations.Callers.Count >= 2);
        reservations.Dispose();
        (await requests).ShouldAllBe(reply => reply.Worker != null);
    }

    [Fact]
    public async Task WorkerConnects_SessionsQueued_ReservesAllFreeSlotsConcurrently()
    {
        var dispatcher = _servers.Client.GetGrain<IDispatch>(DispatchKeys.ForEnvironment(_actor.Tenant, TargetEnvironment.Dev));
        for (var session = 9200; session < 9206; session++)
            (await dispatcher.RequestWorkerAsync(CreateDispatchRequest(session, "batch"))).Worker.ShouldBeNull();
        using var reservations = fixture.Calls.Hold(nameof(IAgentWorker.ReserveSlotAsync));

        await fixture.Cluster.AddWorkerAsync("worker-batch", maxConcurrency: 4, capability: "batch");

        await Poller.UntilAsync(() => reservations.Callers.Count >= 4);
        reservations.Dispose();
        await Poller.UntilAsync(async () => (await dispatcher.ExplainWaitAsync(CreateDispatchRequest(9204, "batch"))).QueuePosition == 1);
    }

    private DispatchRequest CreateDispatchRequest(long session, string capability = "shell") => new()
    {
        Session = new(session),
        Tenant = _actor.Tenant,
        Environment = TargetEnvironment.Dev,
        Requirements = new() { Capabilities = [capability] },
        SandboxProfile = "dev-flex",
        Assignment = AssignmentId.ForSession(new(session), 1),
        QueuedAt = DateTimeOffset.UnixEpoch.AddSeconds(session),
    };

    private PlanRequest CreateRequest() =>
        new() { Actor = _actor, TicketId = "INC-1", RunbookId = "rb-test", EnvironmentProfile = EnvironmentProfile.DevFlex };

    private Task<PlanReply> PlanAsync(IServiceProvider server) =>
        server.GetRequiredService<IGrainFactory>().PlanSessionAsync(CreateRequest());

    private async Task ShouldPlanOnEverySiloAsync(Action<PlanReply> check)
    {
        foreach (var silo in _servers.Silos) check(await PlanAsync(silo));
    }

    private async Task SaveRunbookAsync(string step)
    {
        var text = $"runbook_id: rb-test\ntitle: Test\nowner: sre\nenvironments: [dev]\nsteps:\n  - {{name: Look, {step}}}\n";
        var reply = await Catalog.SaveRunbookAsync(new(_actor, "rb-test", text, "application/yaml", null, null));
        reply.Problems.ShouldBeEmpty();
        reply.Refusal.ShouldBeNull();
    }

    private async Task AddWebHostAsync(string name)
    {
        var host = new InventoryHost
        {
            Name = name,
            Address = $"{name}.invalid",
            User = "deploy",
            Certificate = true,
            HostKeys = ["ssh-ed25519 AAAA"],
            Environment = TargetEnvironment.Dev,
            Labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", "web"),
        };
        (await _servers.ClientServices.GetRequiredService<HostEditor>().PutAsync(host, Author)).Refusal.ShouldBeNull();
    }
}
