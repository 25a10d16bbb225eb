using System.Diagnostics.Metrics;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Hosting.Health;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Schedules;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>Checks this server's database, identity provider, certificates and evidence checkpoints.</summary>
internal sealed class ServerDiagnostics(
    IInstallationCountReader database, JwksKeyCache keys, Meter meter, ApiSettings settings, SiloStorage storage, MembershipChecker membership,
    IServerRoster roster, SiloSettings silo, OverdueScheduleMonitor schedules, SteadyTimeProvider clock)
{
    private const string ExpiryGauge = "certificate_expires_in_seconds";
    private const string LifetimeGauge = "certificate_lifetime_seconds";
    private const string CheckpointGauge = "evidence_checkpoint_postponed_seconds";
    private const string SettingsFile = "/etc/cavra/host.env";

    private static readonly TimeSpan MaxClockOffset = TimeSpan.FromMinutes(5);

    private readonly ServiceCommands _service = ServiceCommands.ForThisServer();

    /// <param name="hiddenWorkers">The workers whose certificates the caller may not see.</param>
    public async Task<List<DiagnosticCheck>> RunChecksAsync(HashSet<string> hiddenWorkers, CancellationToken cancellationToken)
    {
        var (version, databaseTime) = await database.ReadDatabaseStatusAsync(cancellationToken);
        List<DiagnosticCheck> checks =
        [
            // The server does not start with an unsupported version.
            await storage.Storage.FindWriteProblemAsync(cancellationToken) is { } problem
                ? new("database", DiagnosticStatus.Failed, problem, "sudo journalctl -u 'postgresql*' -n 20  # on the database server")
                : DiagnosticCheck.ForSuccess("database", $"PostgreSQL {version}"),
            DiagnosticCheck.ForClock("database_clock", databaseTime - TimeProvider.System.GetUtcNow(), "the server and its database"),
            settings.HasOnlyBuiltInAccounts
                ? DiagnosticCheck.ForSuccess("identity_provider", "built-in accounts")
                : await keys.CheckProviderAsync(cancellationToken),
        ];
        if (membership.IsClustered) checks.Add(await CheckMembershipAsync());
        checks.AddRange(await CheckInstallationAsync(cancellationToken));
        if (settings is { Jwks: not null, AreUnlistedClientsAiAgents: false })
            checks.Add(new("ai_agents", DiagnosticStatus.Warning, "any OAuth client that is not a listed agent counts as a person, and can approve",
                _service.Set("CAVRA_AGENTS__UNLISTED_CLIENTS=true", SettingsFile) + "  # and list other clients of people in CAVRA_PERSON_CLIENTS"));
        var gauges = ReadGauges();
        foreach (var ((_, subject), remaining) in gauges.Where(g => g.Key.Name == ExpiryGauge && !hiddenWorkers.Contains(g.Key.Subject)))
        {
            var lifetime = TimeSpan.FromSeconds(gauges.GetValueOrDefault((LifetimeGauge, subject)));
            checks.Add(DiagnosticCheck.ForCertificate(subject, TimeSpan.FromSeconds(remaining), lifetime, subject is "agent_port" or "cluster"
                ? _service.Restart + "  # after replacing the certificate, if it is your own"
                : $"sudo journalctl -u cavra-worker@{subject} --grep certificate  # on the worker: shows why it was not renewed"));
        }

        if (gauges.TryGetValue((CheckpointGauge, ""), out var age))
            checks.Add(age == 0
                ? DiagnosticCheck.ForSuccess("checkpoints", "none is postponed on this server")
                : new("checkpoints", DiagnosticStatus.Failed,
                    FormattableString.Invariant($"postponed for {age:0} seconds, because Vault does not sign them or their file cannot be written"),
                    _service.SearchLog("checkpoint") + "  # shows the cause; they catch up once it is fixed"));
        return checks;
    }

    private async Task<List<DiagnosticCheck>> CheckInstallationAsync(CancellationToken cancellationToken)
    {
        var checks = ClusterDiagnostics.RunChecks(await roster.ListAsync(cancellationToken)).ToList();
        if (await storage.Storage.Servers.IsTimelineHiddenAsync(cancellationToken))
            checks.Add(new("database_failover", DiagnosticStatus.Warning,
                "the database restricts its WAL functions, so after a failover, a server can resume runs before another has found lost commits",
                "psql -c 'GRANT EXECUTE ON FUNCTION pg_current_wal_lsn, pg_walfile_name TO PUBLIC'  # if it allows that; or use a synchronous standby"));
        if (silo.IsTrial)
            checks.Add(new("trial", DiagnosticStatus.Warning, "schedules, notifications and retention are off",
                _service.Set("CAVRA_TRIAL=false", SettingsFile) + "  # only if this copy replaces the original"));
        else
            checks.Add(await CheckSchedulesAsync(cancellationToken));
        if (CheckServerClock() is { } wrongClock) checks.Add(wrongClock);
        return checks;
    }

    // The names are only in the log, because the schedules can belong to other tenants and teams.
    private async Task<DiagnosticCheck> CheckSchedulesAsync(CancellationToken cancellationToken)
    {
        var overdue = await schedules.ListOverdueAsync(cancellationToken);
        if (overdue.Count == 0) return DiagnosticCheck.ForSuccess("schedules", "none is overdue");
        var minutes = overdue.Max(schedule => schedule.Delay.TotalMinutes);
        return new("schedules", DiagnosticStatus.Warning, FormattableString.Invariant($"{overdue.Count} overdue, by up to {minutes:0} minutes"),
            _service.SearchLog("schedule") + "  # shows which, and why; Cavra retries every minute");
    }

    private DiagnosticCheck? CheckServerClock()
    {
        const string name = "server_clock";
        if (clock.WallClockOffset.Duration() is var offset && offset > MaxClockOffset)
            return new(name, DiagnosticStatus.Warning,
                FormattableString.Invariant($"the machine's clock has jumped, and differs from this server's by {offset.TotalMinutes:0} minutes"),
                _service.Restart + "  # if the machine's clock is right");
        if (storage.Storage.Clock.Jump is not { } jump) return null;
        return new(name, DiagnosticStatus.Warning,
            FormattableString.Invariant($"the time went from {jump.From:u} to {jump.To:u}, so retention waits until at least {jump.AcceptedAt:u}"),
            "timedatectl  # if the time is wrong, correct it and restart Cavra");
    }

    /// <summary>Reads the gauges that the alerts use, so that the checks and the alerts cannot disagree.</summary>
    private SortedDictionary<(string Name, string Subject), double> ReadGauges()
    {
        var values = new SortedDictionary<(string Name, string Subject), double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Meter == meter && instrument.Name is ExpiryGauge or LifetimeGauge or CheckpointGauge)
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, tags, _) => values[(instrument.Name, tags.IsEmpty ? "" : tags[0].Value?.ToString() ?? "")] = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    private async Task<DiagnosticCheck> CheckMembershipAsync()
    {
        const string name = "membership";
        var timeout = TimeSpan.FromSeconds(5);
        var problem = (await membership.IsStoreReachableAsync(timeout), await membership.AreSilosReachableAsync(timeout)) switch
        {
            (true, true) => null,
            (true, false) => "a silo that is listed as active does not respond",
            (false, true) => "the membership store does not respond, so the cluster cannot survive the loss of a server",
            (false, false) => "a silo is lost, and nothing takes over its runs until the membership store responds again",
        };
        return problem is null
            ? DiagnosticCheck.ForSuccess(name, "the membership store and all active silos respond")
            : new(name, DiagnosticStatus.Failed, problem, (_service.Platform is null ? "sudo cavra doctor" : _service.SearchLog("silo")) + "  # on each server");
    }
}
