using System.Collections.Concurrent;
using System.Threading.Channels;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Subjects;

/// <summary>
/// Tracks the known subjects: those in the configuration, the development users, and those whose token was seen in the last 30 days.
/// Subjects are cached in memory and saved to the database in the background.
/// </summary>
internal sealed partial class SubjectDirectory(
    SiloSettings settings,
    IEnumerable<DevelopmentSubjects> development,
    SiloStorage storage,
    IOnCallSchedules onCall,
    TimeProvider time,
    ILogger<SubjectDirectory> log
) : BackgroundService, ISubjectDirectory
{
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(30);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<TenantId, ImmutableDictionary<string, Subject>> _tenants = new();
    private readonly ConcurrentDictionary<(TenantId, string), (ImmutableArray<string> Roles, string? Owner, DateTimeOffset At)> _seen = new();

    // If the queue is full, the oldest write is dropped. A later request from that subject queues the write again.
    private readonly Channel<(TenantId Tenant, Subject Subject)> _toWrite = Channel.CreateBounded<(TenantId, Subject)>(
        new BoundedChannelOptions(1024) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true }
    );

    private long _version;

    public bool IsComplete => settings.Subjects.Length > 0 || development.Any();

    public long Version => Volatile.Read(ref _version) + onCall.Version;

    public ImmutableArray<Subject> Subjects(TenantId tenant) =>
        _tenants.TryGetValue(tenant, out var subjects) ? [.. subjects.Values.Select(s => WithDuty(tenant, s))] : [];

    public void Seen(Actor actor)
    {
        var (key, now) = ((actor.Tenant, actor.Subject), time.GetUtcNow());
        if (_seen.TryGetValue(key, out var last) && now - last.At < WriteInterval && last.Owner == actor.Owner
            && (last.Roles == actor.Roles || last.Roles.SequenceEqual(actor.Roles))) return;
        _seen[key] = (actor.Roles, actor.Owner, now);
        var subject = new Subject(actor.Subject, actor.Roles) { Owner = actor.Owner };
        Add(actor.Tenant, subject);
        _toWrite.Writer.TryWrite((actor.Tenant, subject));
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var tenant in await storage.Storage.Subjects.SeenSince(time.GetUtcNow() - Remembered))
            foreach (var subject in tenant) Add(tenant.Key, subject);
        foreach (var (tenant, subject) in settings.Subjects.Concat(development.SelectMany(d => d.Subjects))) Add(tenant, subject);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var (tenant, subject) in _toWrite.Reader.ReadAllAsync(stoppingToken))
        {
            try
            {
                await storage.Storage.Subjects.Save(tenant, subject, time.GetUtcNow());
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                LogNotKept(e);
            }
        }
    }

    private Subject WithDuty(TenantId tenant, Subject subject) =>
        subject.Owner is null && onCall.RolesOf(tenant, subject.Name) is { IsEmpty: false } roles
            ? subject with { Roles = subject.Roles.AddRange(roles) }
            : subject;

    private void Add(TenantId tenant, Subject subject)
    {
        if (settings.DisabledSubjects.Contains((tenant, subject.Name))) return;
        var changed = false;
        _tenants.AddOrUpdate(
            tenant,
            _ =>
            {
                changed = true;
                return ImmutableDictionary<string, Subject>.Empty.WithComparers(StringComparer.Ordinal).Add(subject.Name, subject);
            },
            (_, known) =>
            {
                if (known.TryGetValue(subject.Name, out var same) && same.Owner == subject.Owner && same.Roles.SequenceEqual(subject.Roles))
                    return known;
                changed = true;
                return known.SetItem(subject.Name, subject);
            });
        if (changed) Interlocked.Increment(ref _version);
    }

    [LoggerMessage(2231, LogLevel.Warning, "Could not save a user to the directory; will retry on the user's next request")]
    private partial void LogNotKept(Exception error);
}

/// <summary>The subjects for which a development installation issues tokens (<c>dev.json</c>).</summary>
public sealed record DevelopmentSubjects(ImmutableArray<(TenantId Tenant, Subject Subject)> Subjects);
