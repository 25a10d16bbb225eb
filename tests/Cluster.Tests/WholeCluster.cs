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
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>
/// A <see cref="GrainCluster"/> on its own PostgreSQL database, with fake workers and an inbox for the events of followed sessions.
/// </summary>
internal sealed class WholeCluster : IAsyncDisposable
{
    public const string Inbox = "test";
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    public static readonly Poller Poller = new(Patience, TimeSpan.FromMilliseconds(50));

    private readonly DirectoryInfo _data;
    private readonly bool _ownsDatabase;
    private readonly List<RobotWorker> _robots = [];
    // An Orleans object reference does not keep its target alive.
    private readonly List<IAgentChannel> _channels = [];

    private WholeCluster(TestDatabase database, DirectoryInfo data, bool ownsDatabase, GrainCluster servers) =>
        (Database, _data, _ownsDatabase, Servers) = (database, data, ownsDatabase, servers);

    public TestDatabase Database { get; }
    public GrainCluster Servers { get; }
    public PostgresStorage Storage => Servers.ClientServices.GetRequiredService<SiloStorage>().Storage;
    public IReadOnlyList<RobotWorker> Robots => _robots;

    /// <summary>Everything that has arrived in <see cref="Inbox"/>.</summary>
    public ConcurrentQueue<RunUpdate> Updates { get; } = new();

    private IClusterClient Grains => Servers.Client;

    public static async Task<WholeCluster> StartAsync(ClusterSetup? setup = null) =>
        await StartAsync(await TestDatabase.CreateAsync(), Directory.CreateTempSubdirectory("cavra-cluster-"), ownsDatabase: true, setup ?? new());

    /// <summary>
    /// Starts a second cluster on the same database that is unaware of this one. This is the split brain that cluster membership should
    /// prevent.
    /// </summary>
    // Workers have no channel to the second cluster. A long failover grace period stops it from treating them as lost during a test.
    public Task<WholeCluster> StartStrangerAsync() =>
        StartAsync(Database, _data, ownsDatabase: false, new() { Settings = { ["WORKERS:FAILOVER_GRACE"] = "1h" } });

    public IExecutionSession Session(long number) => Grains.GetGrain<IExecutionSession>(number);

    public IApprovalTask Approval(string id) => Grains.GetGrain<IApprovalTask>(id);

    public IAgentWorker Worker(string id) => Grains.GetGrain<IAgentWorker>(id);

    public Task DeactivateAsync(IAddressable grain) => Servers.Host.DeactivateAsync(grain).WaitAsync(Patience);

    public async Task StartRunAsync(long number, SessionPlan plan)
    {
        // The database stores each plan once, by its digest.
        var command = new CreateSession { Actor = Operator, TicketId = $"INC-{number}", Plan = plan with { Digest = $"plan-{number}" } };
        (await Session(number).ExecuteCommandAsync(command)).Refusal.ShouldBeNull();
    }

    /// <summary>Makes a session publish its events to <see cref="Inbox"/>, or renews that subscription.</summary>
    public Task FollowAsync(long number) => WaitedOut(() => Grains.GetGrain<IRunPublisher>(number).FollowAsync(new(Inbox, 1)));

    /// <summary>Waits until all of a session's stored events after the given one have arrived in <see cref="Inbox"/>.</summary>
    public async Task WaitForStreamedEventsAsync(long number, long afterEventId)
    {
        var expected = (await EventsAsync(number)).Select(e => e.EventId).Where(id => id > afterEventId).ToList();
        expected.ShouldNotBeEmpty();
        var streamed = Updates.Where(update => update.Session.Value == number).SelectMany(update => update.News.Events).Select(e => e.EventId);
        await Poller.UntilAsync(() => !expected.Except(streamed).Any());
    }

    /// <summary>Waits until a session's nth approval is stored, without activating any grain.</summary>
    public async Task<Approval> WaitForApprovalAsync(long number, int ordinal)
    {
        Approval? approval = null;
        await WaitForRunAsync(
            number, async () => (approval = await Storage.Approvals.LoadApprovalAsync(ApprovalId.ForSession(new(number), ordinal))) is not null);
        return approval!;
    }

    public async Task<RobotWorker> AddWorkerAsync(string id, int room = 4, Func<Cavra.Actors.Workers.Channel.CommandFrame, StepOutcome>? run = null)
    {
        var robot = new RobotWorker(new(id), session => Session(session.Value), run);
        _robots.Add(robot);
        var reply = await Grains.GetGrain<IAgentWorker>(id).RegisterWorkerAsync(new()
        {
            Capabilities = ["shell"],
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = room,
            Sandbox = ["dev-flex"],
            CertificateKey = "key",
        });
        reply.Refusal.ShouldBeNull();
        await ConnectAsync(robot);
        return robot;
    }

    public async Task CrashAsync()
    {
        await Servers.CrashAsync();
        foreach (var robot in _robots) await WaitedOut(() => ConnectAsync(robot));
        await WaitedOut(() => Grains.GetGrain<IRecovery>("all").RunSweepAsync());
    }

    /// <summary>Follows a session until it is in one of the given states.</summary>
    public async Task<SessionView> UntilAsync(long number, params SessionState[] wanted)
    {
        SessionView? view = null;
        await WaitForRunAsync(number, async () =>
        {
            await FollowAsync(number);
            await WaitedOut(async () => view = await Session(number).GetViewAsync());
            return view is not null && wanted.Contains(view.State);
        });
        return view!;
    }

    public async Task<ImmutableArray<StoredEvent>> EventsAsync(long number) =>
        await Storage.Sessions.ReadEventsAsync(Demo, new(number), 0, 1000, CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await Servers.DisposeAsync();
        if (!_ownsDatabase) return;
        await Database.DisposeAsync();
        _data.Delete(recursive: true);
    }

    private static async Task<WholeCluster> StartAsync(TestDatabase database, DirectoryInfo data, bool ownsDatabase, ClusterSetup setup)
    {
        var servers = await GrainCluster.StartAsync(database.OwnerConnectionString, data.FullName, setup);
        var cluster = new WholeCluster(database, data, ownsDatabase, servers);
        var inbox = servers.ClientServices.GetRequiredService<IEventSubscriber>().SubscribeToInbox(Inbox, cluster.Updates.Enqueue);
        await inbox.Established.WaitAsync(Patience);
        return cluster;
    }

    private async Task WaitForRunAsync(long number, Func<Task<bool>> condition)
    {
        try
        {
            await Poller.UntilAsync(condition, $"the expected state of run {number}");
        }
        catch (TimeoutException e)
        {
            var events = (await EventsAsync(number)).Select(stored => $"{stored.EventType} {stored.Payload}");
            throw new TimeoutException($"Run {number} has these events:\n{string.Join('\n', events)}", e);
        }
    }

    private async Task ConnectAsync(RobotWorker robot)
    {
        var reference = Grains.CreateObjectReference<IAgentChannel>(robot);
        _channels.Add(reference);
        var reply = await Grains
            .GetGrain<IAgentWorker>(robot.Id.Value)
            .OpenChannelAsync(Guid.NewGuid().ToString("N"), reference, TransportChannel.InProcess);
        reply.Refusal.ShouldBeNull();
    }

    // As a server does, retry a call to a grain whose silo died until another silo activates the grain.
    private static async Task WaitedOut(Func<Task> call)
    {
        var poller = new Poller(Patience, TimeSpan.FromMilliseconds(100));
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
