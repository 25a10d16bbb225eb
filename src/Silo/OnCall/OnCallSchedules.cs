using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Domain.OnCall;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.OnCall;

/// <summary>
/// Caches the on-call schedules. Reloads the file when it changes, and fetches the next week of shifts from PagerDuty every minute. If a
/// source cannot be read, the problem is reported and the last known schedule stays active, even across a restart.
/// </summary>
internal sealed partial class OnCallSchedules(
    SiloSettings settings, SiloPlace place, WallClock clock, HostListening listening, PagerDutySchedules pagerDuty, IServiceProvider services,
    ILogger<OnCallSchedules> log)
    : RepeatedWork(TimeSpan.FromMinutes(1), clock.Time), IOnCallSchedules
{
    private static readonly TimeSpan Ahead = TimeSpan.FromDays(7);
    private readonly LastKnownShifts _kept = new(Path.Combine(place.DataDirectory, "on-call"));
    private ImmutableArray<Known> _known = [];
    private DateTime _fileTime;
    private string? _fileProblem;
    private string _people = "";
    private long _version;

    public long Version => Volatile.Read(ref _version);

    public ImmutableArray<string> RolesOf(TenantId tenant, string person)
    {
        if (_known.IsEmpty) return [];
        var now = clock.Time.GetUtcNow();
        var duties = _known.Where(k => k.Source.Tenant == tenant.Value && k.At(now).Any(s => k.IsPerson(s.Person, person)));
        return [.. duties.Select(k => OnCallRole.Of(k.Source.Name))];
    }

    public ImmutableArray<OnCallNow> Of(TenantId tenant)
    {
        var now = clock.Time.GetUtcNow();
        return
        [
            .. _known.Where(k => k.Source.Tenant == tenant.Value).OrderBy(k => k.Source.Name, StringComparer.Ordinal).Select(k =>
            {
                var shifts = k.At(now).ToList();
                ImmutableArray<string> people = [.. shifts.Select(s => s.Person).Distinct().Order(StringComparer.Ordinal)];
                return new OnCallNow(k.Source.Name, people, shifts.Select(s => s.Until).Min(), k.ReadAt)
                {
                    Problem = k.Problem ?? _fileProblem,
                };
            }),
            .. FindMisspelled(tenant),
        ];
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (settings.OnCall is not { } path) return;
        try
        {
            Take(path);
        }
        catch (OnCallException e)
        {
            throw new SettingException(SettingTable.OnCall.Variable, $"refers to {path}, which cannot be loaded: {e.Message}");
        }

        await base.StartAsync(cancellationToken);
    }

    /// <summary>Reloads the on-call file if it has changed, and fetches all PagerDuty schedules.</summary>
    internal async Task Refresh(CancellationToken cancellationToken)
    {
        try
        {
            if (File.GetLastWriteTimeUtc(settings.OnCall!) != _fileTime) Take(settings.OnCall!);
            _fileProblem = null;
        }
        catch (OnCallException e)
        {
            if (_fileProblem != e.Message) LogFile(settings.OnCall!, e.Message);
            _fileProblem = e.Message;
        }

        foreach (var known in _known.Where(k => k.Source.PagerDuty is not null)) await Ask(known, cancellationToken);
        NotePeople();
    }

    public override async Task Look(CancellationToken cancellationToken)
    {
        await Refresh(cancellationToken);
        // Wait until the server is listening, because the subject directory has been loaded by then.
        await listening.Since.WaitAsync(cancellationToken);
        foreach (var known in _known.Where(k => !k.IsTenantChecked))
        {
            known.IsTenantChecked = true;
            if (!HasPeople(known.Source.Tenant)) LogUnknownTenant(known.Source.Name, known.Source.Tenant, settings.OnCall!);
        }
    }

    protected override void Failed(Exception error, bool isFirst)
    {
        if (isFirst) LogFile(settings.OnCall!, error.Message);
    }

    // Resolve the subject directory lazily, because it depends on this service.
    private bool HasPeople(string tenant) => !services.GetRequiredService<ISubjectDirectory>().Subjects(new(tenant)).IsEmpty;

    /// <summary>
    /// Reports schedules whose tenant name differs from this tenant only in case, unless a tenant with that spelling exists. Such schedules
    /// put no one on call.
    /// </summary>
    private IEnumerable<OnCallNow> FindMisspelled(TenantId tenant) => _known.Select(k => k.Source)
        .Where(s => s.Tenant != tenant.Value && s.Tenant.Equals(tenant.Value, StringComparison.OrdinalIgnoreCase) && !HasPeople(s.Tenant))
        .Where(s => !_known.Any(k => (k.Source.Tenant, k.Source.Name) == (tenant.Value, s.Name)))
        .Select(s => new OnCallNow(s.Name, [], null, null)
        {
            Problem = $"the on-call file has the tenant \"{s.Tenant}\", but tenants are case-sensitive; write \"{tenant.Value}\"",
        });

    private async Task<ImmutableArray<OnCallShift>> ReadPagerDutyAsync(Known known, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var source = known.Source.PagerDuty!;
        if (await pagerDuty.ReadOnCallsAsync(source, now, now + Ahead, cancellationToken) is { IsEmpty: false } shifts) return shifts;
        try
        {
            return await pagerDuty.ReadScheduleAsync(source, now, now + Ahead, cancellationToken);
        }
        catch (OnCallException e)
        {
            // PagerDuty has just reported that no one is on call, so the older shifts must not stay active.
            (known.Shifts, known.ReadAt) = ([], now);
            _kept.Save(known.Source, new(now, []));
            throw new OnCallException(
                $"PagerDuty lists no on-call shifts for {source.Id}, and reading the schedule failed: {e.Message}. "
                    + "Check the ID and the key's permissions, or add the schedule to an escalation policy");
        }
    }

    private async Task Ask(Known known, CancellationToken cancellationToken)
    {
        var now = clock.Time.GetUtcNow();
        try
        {
            var shifts = await ReadPagerDutyAsync(known, now, cancellationToken);
            if (known.Problem is not null) LogAnswers(known.Source.Name, known.Source.Tenant);
            (known.Shifts, known.ReadAt, known.Problem) = (shifts, now, null);
            _kept.Save(known.Source, new(now, shifts));
        }
        catch (OnCallException e)
        {
            if (known.Problem is null) LogSilent(known.Source.Name, known.Source.Tenant, e.Message);
            known.Problem = e.Message;
        }
    }

    private void Take(string path)
    {
        var written = File.GetLastWriteTimeUtc(path);
        var file = OnCallFile.Load(path);
        if (!file.Errors.IsEmpty) throw new OnCallException(string.Join(' ', file.Errors));
        foreach (var warning in file.Warnings) LogFileWarning(path, warning);
        var now = clock.Time.GetUtcNow();
        _known = [.. file.Schedules.Select(source => Begin(source, now))];
        _fileTime = written;
        NotePeople();
    }

    private Known Begin(OnCallSource source, DateTimeOffset now)
    {
        if (source.PagerDuty is null) return new(source) { Shifts = source.Shifts, ReadAt = now };
        if (_known.FirstOrDefault(k => k.IsSameSchedule(source)) is { } same)
            return new(source) { Shifts = same.Shifts, ReadAt = same.ReadAt, Problem = same.Problem };
        return _kept.Load(source) is { } last ? new(source) { Shifts = last.Shifts, ReadAt = last.ReadAt } : new(source);
    }

    /// <summary>
    /// Increments the version when the on-call users change. Plans list the eligible approvers, so they must then be recompiled.
    /// </summary>
    private void NotePeople()
    {
        var now = clock.Time.GetUtcNow();
        var people = string.Join(
            '\n', _known.Select(k => $"{k.Source.Tenant} {k.Source.Name} {string.Join(' ', k.At(now).Select(s => s.Person))}"));
        if (people == _people) return;
        _people = people;
        Interlocked.Increment(ref _version);
    }

    [LoggerMessage(2237, LogLevel.Warning, "Cannot read the on-call schedules in {Path}; using the last known schedules: {Problem}")]
    private partial void LogFile(string path, string problem);

    [LoggerMessage(2238, LogLevel.Warning, "Cannot fetch on-call schedule {Schedule} for tenant {TenantId}; using the last known shifts: {Problem}")]
    private partial void LogSilent(string schedule, string tenantId, string problem);

    [LoggerMessage(2239, LogLevel.Information, "On-call schedule {Schedule} for tenant {TenantId} is available again")]
    private partial void LogAnswers(string schedule, string tenantId);

    [LoggerMessage(2615, LogLevel.Warning, "On-call file {Path}: {Problem}")]
    private partial void LogFileWarning(string path, string problem);

    [LoggerMessage(
        2616,
        LogLevel.Warning,
        "On-call schedule {Schedule}: no user from tenant {TenantId} has signed in. Check the tenant's spelling in {Path}"
    )]
    private partial void LogUnknownTenant(string schedule, string tenantId, string path);

    /// <summary>An on-call schedule with the result of its most recent read.</summary>
    private sealed class Known(OnCallSource source)
    {
        public OnCallSource Source { get; } = source;
        public ImmutableArray<OnCallShift> Shifts { get; set; } = [];
        public DateTimeOffset? ReadAt { get; set; }
        public string? Problem { get; set; }
        public bool IsTenantChecked { get; set; }

        public bool IsSameSchedule(OnCallSource other) =>
            (Source.Tenant, Source.Name, Source.PagerDuty?.Id) == (other.Tenant, other.Name, other.PagerDuty?.Id);

        // Subjects are case-sensitive, except for the e-mail addresses that PagerDuty supplies.
        public bool IsPerson(string listed, string subject) =>
            listed == subject
            || (Source.PagerDuty is not null && listed.Contains('@', StringComparison.Ordinal) && Ascii.EqualsIgnoreCase(listed, subject));

        public IEnumerable<OnCallShift> At(DateTimeOffset now) =>
            Source.Rotation is not { } rotation ? Shifts.Where(s => s.Holds(now)) : rotation.At(now) is { } turn ? [turn] : [];
    }
}
