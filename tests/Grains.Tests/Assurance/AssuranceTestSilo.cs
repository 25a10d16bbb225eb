using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Grains.Assurance.Audits;
using Cavra.Actors.Grains.Assurance.Drills;
using Cavra.Actors.Grains.Assurance.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Assurance;

/// <summary>Runs the release assurance grains against the real database, with a fake clock and a notifier that records events.</summary>
internal sealed class AssuranceTestSilo : DatabaseSiloFixture
{
    public static readonly TenantId Tenant = new("demo");
    public static readonly Actor Otto = new() { Subject = "otto", Tenant = Tenant, Roles = ["operator"] };
    private readonly bool _liveRetries;

    private AssuranceTestSilo(TestStorage storage, bool liveRetries)
        : base(storage, new()) => (_liveRetries, Notifier) = (liveRetries, new(Time));

    public RecordingAssuranceNotifier Notifier { get; }

    public static Task<AssuranceTestSilo> StartAsync(bool liveRetries = false) =>
        CreateAndStartAsync(storage => new AssuranceTestSilo(storage, liveRetries));

    public IDrillSchedule GetSchedule(string id) => Grains.GetGrain<IDrillSchedule>(AssuranceGrainKey.Create(Tenant, id));

    public IAuditWorker Worker => Grains.GetGrain<IAuditWorker>(Tenant.Value);

    /// <summary>Returns the evidence rows of the given kind, newest first.</summary>
    public async Task<ImmutableArray<JsonNode>> ListEvidenceRowsAsync(string kind)
    {
        var page = await Stores.AssuranceReader.ListEvidenceAsync(
            Tenant, new() { Kinds = [AssuranceNames.GetMetadataKind(kind)] }, 100, 0, CancellationToken.None);
        return [.. page.Rows.Select(r => JsonNode.Parse(r)!)];
    }

    /// <summary>
    /// Waits until at least <paramref name="count"/> rows of the given kind exist and the reminders that produced them have been
    /// rescheduled.
    /// </summary>
    public async Task<ImmutableArray<JsonNode>> WaitForEvidenceRowsAsync(string kind, int count)
    {
        ImmutableArray<JsonNode> rows = [];
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.Zero) { DescribeState = () => $"Found {rows.Length}." };
        await poller.UntilAsync(async () =>
        {
            // Keep advancing the clock while waiting: a reminder poll that started before a time jump schedules the next poll a minute
            // after the jump.
            Time.Advance(TimeSpan.FromSeconds(1));
            rows = await ListEvidenceRowsAsync(kind);
            return rows.Length >= count && await Reminders.ReadDueRowsAsync(Time.GetUtcNow(), 1) is [];
        }, $"{count} rows of {kind}");
        return rows;
    }

    protected override void AddServices(IServiceCollection services) => services
        .AddSingleton(Stores.Assurance)
        .AddSingleton(Stores.AssuranceReader)
        .AddSingleton<IAssuranceNotifier>(Notifier)
        .AddSingleton(new AssuranceOptions(_liveRetries));

    protected override void AddGrains(VirtualSiloOptions options) =>
        options.AddGrain<DrillScheduleGrain>().AddGrain<AuditDeliveryGrain>().AddGrain<AuditWorkerGrain>().AddGrain<AuditScheduleGrain>();
}
