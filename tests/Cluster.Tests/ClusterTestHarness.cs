using System.Collections.Concurrent;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage;
using Cavra.Actors.Streams;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Cluster;

/// <summary>
/// A <see cref="TestGrainCluster"/> on its own PostgreSQL database, with fake workers and an inbox for the events of followed sessions.
/// </summary>
internal sealed class ClusterTestHarness : IAsyncDisposable
{
    public const string Inbox = "test";
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);
    public static readonly Poller Poller = new(WaitTimeout, TimeSpan.FromMilliseconds(50));

    private readonly DirectoryInfo _data;
    private readonly bool _ownsDatabase;
    private readonly List<FakeClusterWorker> _fakeWorkers = [];
    // An Orleans object reference does not keep its target alive.
    private readonly List<IAgentChannel> _channels = [];

    private ClusterTestHarness(TestDatabase database, DirectoryInfo data, bool ownsDatabase, TestGrainCluster servers) =>
        (Database, _data, _ownsDatabase, Servers) = (database, data, ownsDatabase, servers);

    public TestDatabase Database { get; }
    public TestGrainCluster Servers { get; }
    public PostgresStorage Storage => Servers.ClientServices.GetRequiredService<SiloStorage>().Storage;
    public IReadOnlyList<FakeClusterWorker> FakeWorkers => _fakeWorkers;

    /// <summary>Everything that has arrived in <see cref="Inbox"/>.</summary>
    public ConcurrentQueue<RunUpdate> Updates { get; } = new();

    private IClusterClient Grains => Servers.Client;

    public static async Task<ClusterTestHarness> StartAsync(ClusterSetup? setup = null) =>
        await StartAsync(await TestDatabase.CreateAsync(), Directory.CreateTempSubdirectory("cavra-cluster-"), ownsDatabase: true, setup ?? new());

    /// <summary>
    /// Starts a second cluster on the same database that is unaware of this one. This is the split brain that cluster membership should
    /// prevent.
    /// </summary>
    // Workers have no channel to the second cluster. A long failover grace period stops it from treating them as lost during a test.
    public Task<ClusterTestHarness> StartSplitBrainClusterAsync() =>
        StartAsync(Database, _data, ownsDatabase: false, new() { Settings = { ["WORKERS:FAILOVER_GRACE"] = "1h" } });

    public IExecutionSession GetSessionGrain(long sessionId) => Grains.GetGrain<IExecutionSession>(sessionId);

    public IApprovalTask GetApprovalGrain(string id) => Grains.GetGrain<IApprovalTask>(id);

    public IAgentWorker GetWorkerGrain(string id) => Grains.GetGrain<IAgentWorker>(id);

    public Task DeactivateGrainAsync(IAddressable grain) => Servers.Host.DeactivateAsync(grain).WaitAsync(WaitTimeout);

    public async Task StartSessionAsync(long sessionId, SessionPlan plan)
    {
        // The database stores each plan once, by its digest.
        var command = new CreateSession { Actor = Operator, TicketId = $"INC-{sessionId}", Plan = plan with { Digest = $"plan-{sessionId}" } };
        (await GetSessionGrain(sessionId).ExecuteCommandAsync(command)).Refusal.ShouldBeNull();
    }

    /// <summary>Makes a session publish its events to <see cref="Inbox"/>, or renews that subscription.</summary>
    public Task FollowSessionAsync(long sessionId) => RetryGrainCallAsync(() => Grains.GetGrain<IRunPublisher>(sessionId).FollowAsync(new(Inbox, 1)));

    /// <summary>Waits until all of a session's stored events after the given one have arrived in <see cref="Inbox"/>.</summary>
    public async Task WaitForStreamedEventsAsync(long sessionId, long afterEventId)
    {
        var expected = (await ReadEventsAsync(sessionId)).Select(e => e.EventId).Where(id => id > afterEventId).ToList();
        expected.ShouldNotBeEmpty();
        var streamed = Updates.Where(update => update.Session.Value == sessionId).SelectMany(update => update.News.Events).Select(e => e.EventId);
        await Poller.UntilAsync(() => !expected.Except(streamed).Any());
    }

    /// <summary>Waits until a session's nth approval is stored, without activating any grain.</summary>
    public async Task<Approval> WaitForApprovalAsync(long sessionId, int ordinal)
    {
        Approval? approval = null;
        await WaitForSessionAsync(
            sessionId,
            async () => (approval = await Storage.Approvals.LoadApprovalAsync(ApprovalId.ForSession(new(sessionId), ordinal))) is not null);
        return approval!;
    }

    public async Task<FakeClusterWorker> AddWorkerAsync(
        string id, int maxConcurrency = 4, Func<Cavra.Actors.Workers.Channel.CommandFrame, StepOutcome>? execute = null,
        string capability = "shell")
    {
        var worker = new FakeClusterWorker(new(id), session => GetSessionGrain(session.Value), execute);
        _fakeWorkers.Add(worker);
        var reply = await Grains.GetGrain<IAgentWorker>(id).RegisterWorkerAsync(new()
        {
            Capabilities = [capability],
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = maxConcurrency,
            Sandbox = ["dev-flex"],
            CertificateKey = "key",
        });
        reply.Refusal.ShouldBeNull();
        await ConnectWorkerAsync(worker);
        return worker;
    }

    public async Task CrashSiloAndRecoverAsync()
    {
        await Servers.KillAndReplaceSiloAsync();
        foreach (var worker in _fakeWorkers) await RetryGrainCallAsync(() => ConnectWorkerAsync(worker));
        await RetryGrainCallAsync(() => Grains.GetGrain<IRecovery>("all").RunSweepAsync());
    }

    /// <summary>Follows a session until it is in one of the given states.</summary>
    public async Task<SessionView> WaitForStateAsync(long sessionId, params SessionState[] states)
    {
        SessionView? view = null;
        await WaitForSessionAsync(sessionId, async () =>
        {
            await FollowSessionAsync(sessionId);
            await RetryGrainCallAsync(async () => view = await GetSessionGrain(sessionId).GetViewAsync());
            return view is not null && states.Contains(view.State);
        });
        return view!;
    }

    public async Task<ImmutableArray<StoredEvent>> ReadEventsAsync(long sessionId) =>
        await Storage.Sessions.ReadEventsAsync(Demo, new(sessionId), 0, 1000, CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await Servers.DisposeAsync();
        if (!_ownsDatabase) return;
        await Database.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private static async Task<ClusterTestHarness> StartAsync(TestDatabase database, DirectoryInfo data, bool ownsDatabase, ClusterSetup setup)
    {
        var servers = await TestGrainCluster.StartAsync(database.OwnerConnectionString, data.FullName, setup);
        var cluster = new ClusterTestHarness(database, data, ownsDatabase, servers);
        var inbox = servers.ClientServices.GetRequiredService<IEventSubscriber>().SubscribeToInbox(Inbox, cluster.Updates.Enqueue);
        await inbox.Established.WaitAsync(WaitTimeout);
        return cluster;
    }

    private async Task WaitForSessionAsync(long sessionId, Func<Task<bool>> condition)
    {
        try
        {
            await Poller.UntilAsync(condition, $"the expected state of run {sessionId}");
        }
        catch (TimeoutException e)
        {
            var events = (await ReadEventsAsync(sessionId)).Select(stored => $"{stored.EventType} {stored.Payload}");
            throw new TimeoutException($"Run {sessionId} has these events:\n{string.Join('\n', events)}", e);
        }
    }

    private async Task ConnectWorkerAsync(FakeClusterWorker worker)
    {
        var reference = Grains.CreateObjectReference<IAgentChannel>(worker);
        _channels.Add(reference);
        var reply = await Grains
            .GetGrain<IAgentWorker>(worker.Id.Value)
            .OpenChannelAsync(Guid.NewGuid().ToString("N"), reference, TransportChannel.InProcess);
        reply.Refusal.ShouldBeNull();
    }

    // As a server does, retry a call to a grain whose silo died until another silo activates the grain.
    private static async Task RetryGrainCallAsync(Func<Task> call)
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(100));
        await poller.ReadUntilAsync(async () =>
        {
            try
            {
                await call();
                return null;
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                return e;
            }
        }, (Exception? error) => error is null, "a grain call to succeed");
    }
}
