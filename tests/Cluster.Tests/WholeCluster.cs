using Cavra.Actors.Application.Operations;
using Cavra.Actors.Approvals;
using Cavra.Actors.Changes;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Grains.Sessions.SessionGiven;

namespace Cavra.Actors.Cluster;

/// <summary>
/// Every grain for real over PostgreSQL, on the runtime of this build, with robot workers at the channel. <see cref="CrashAsync"/> is a killed
/// process and its next start.
/// </summary>
internal sealed class WholeCluster : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    // A hint may be lost with the silo that had it; readers look for themselves after a while, as the API host does.
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);
    // Robots send no heartbeats.
    private static readonly WorkerTiming Trusting = new() { OfflineAfter = TimeSpan.FromHours(2) };
    // The workers have no channel to a stranger, which must not take them for lost while a test looks at something else.
    private static readonly WorkerTiming Patient = Trusting with { FailoverGrace = TimeSpan.FromHours(1) };
    private readonly TestDatabase? _database;
    private readonly PostgresStorage _storage;
    private readonly GrainCluster _grains;
    private readonly List<RobotWorker> _robots = [];
    // A reference does not keep its object.
    private readonly List<IAgentChannel> _channels = [];
    private readonly Dictionary<IChangeFollower, IChangeFollower> _followers = [];

    private WholeCluster(TestDatabase? database, PostgresStorage storage, GrainCluster grains) =>
        (_database, _storage, _grains) = (database, storage, grains);

    public PostgresStorage Storage => _storage;
    public IReadOnlyList<RobotWorker> Robots => _robots;

    private IClusterClient Grains => _grains.Client;

    public static async Task<WholeCluster> StartAsync()
    {
        var database = await TestDatabase.CreateAsync();
        var storage = await PostgresStorage.OpenAsync(
            database.OwnerConnectionString, new(), history => SessionHistoryFold.View(history), TimeProvider.System, NullLoggerFactory.Instance);
        return new(database, storage, await GrainCluster.StartAsync(storage, Services(storage, Trusting)));
    }

    /// <summary>A second cluster that knows nothing of this one, on the same database: whatever membership should prevent, this is it.</summary>
    public async Task<WholeCluster> StartStrangerAsync() => new(null, _storage, await GrainCluster.StartAsync(_storage, Services(_storage, Patient)));

    public IExecutionSession Session(long number) => Grains.GetGrain<IExecutionSession>(number);

    public IApprovalTask Approval(string id) => Grains.GetGrain<IApprovalTask>(id);

    /// <summary>Follows a tenant's changes, as an API host does: again after a silo died.</summary>
    public Task FollowChanges(string tenant, IChangeFollower follower)
    {
        _followers.TryAdd(follower, Grains.CreateObjectReference<IChangeFollower>(follower));
        return WaitedOut(() => Grains.GetGrain<IChangeFeed>(tenant).Follow(_followers[follower]));
    }

    public Task TellChange(string tenant, Change change) => Grains.GetGrain<IChangeFeed>(tenant).Tell([change]);

    public async Task<RobotWorker> AddWorkerAsync(string id, int room = 4, Func<Cavra.Actors.Workers.Channel.CommandFrame, StepOutcome>? run = null)
    {
        var robot = new RobotWorker(new(id), session => Session(session.Value), run);
        _robots.Add(robot);
        var reply = await Grains.GetGrain<IAgentWorker>(id).Register(new()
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
        await _grains.CrashAsync();
        foreach (var robot in _robots) await WaitedOut(() => ConnectAsync(robot));
        await WaitedOut(() => Grains.GetGrain<IRecovery>("all").Sweep());
    }

    /// <summary>Completes when the session's state is one of those wanted; asks again when it tells of news.</summary>
    public async Task<SessionView> UntilAsync(long number, params SessionState[] wanted)
    {
        using var patience = new CancellationTokenSource(Patience);
        var follower = new Follower();
        var reference = Grains.CreateObjectReference<ISessionFollower>(follower);
        while (true)
        {
            SessionView? view = null;
            // Again each time: whom it followed may have died with its silo.
            await WaitedOut(() => Session(number).Follow(reference));
            await WaitedOut(async () => view = await Session(number).View());
            if (view is not null && wanted.Contains(view.State))
            {
                Grains.DeleteObjectReference<ISessionFollower>(reference);
                return view;
            }

            if (patience.IsCancellationRequested)
                throw new TimeoutException(
                    $"session {number} is {view?.State} after {Patience}: {string.Join(", ", (await EventsAsync(number)).Select(e => e.EventType))}"
                );
            await follower.News.WaitAsync(LookAgain);
        }
    }

    public async Task<ImmutableArray<StoredEvent>> EventsAsync(long number) =>
        await _storage.Sessions.Events(Demo, new(number), 0, 1000, CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await _grains.DisposeAsync();
        if (_database is null) return;
        await _storage.DisposeAsync();
        await _database.DisposeAsync();
    }

    private async Task ConnectAsync(RobotWorker robot)
    {
        var reference = Grains.CreateObjectReference<IAgentChannel>(robot);
        _channels.Add(reference);
        var reply = await Grains
            .GetGrain<IAgentWorker>(robot.Id.Value)
            .OpenChannel(Guid.NewGuid().ToString("N"), reference, TransportChannel.InProcess);
        reply.Refusal.ShouldBeNull();
    }

    private sealed class Follower : ISessionFollower
    {
        public SemaphoreSlim News { get; } = new(0);

        public Task Committed(SessionNews news)
        {
            News.Release();
            return Task.CompletedTask;
        }
    }

    // As a host does: what a silo held when it died is asked again until another has it.
    private static async Task WaitedOut(Func<Task> call)
    {
        using var patience = new CancellationTokenSource(Patience);
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (true)
        {
            try
            {
                await call();
                return;
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                await again.WaitForNextTickAsync(patience.Token);
            }
        }
    }

    private static Action<IServiceCollection> Services(PostgresStorage storage, WorkerTiming timing) => services => services
        .AddSingleton(storage.Journal)
        .AddSingleton(storage.Audit)
        .AddSingleton(storage.Targets)
        .AddSingleton(storage.Workers)
        .AddSingleton(storage.Approvals)
        .AddSingleton(storage.FeatureFlags)
        .AddSingleton(storage.Recovery)
        .AddSingleton(new SessionOptions { RestartGrace = TimeSpan.FromSeconds(20) })
        .AddSingleton(timing)
        .AddSingleton(new FeatureFlagDefaults());
}
