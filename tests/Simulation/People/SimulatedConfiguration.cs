using System.Collections.Frozen;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Simulation;

/// <summary>The ways in which an admin tightens the policy or edits the host <see cref="SimulatedConfiguration.EditedHost"/>.</summary>
internal enum RestrictionKind
{
    Freeze,
    TimeFreeze,
    TwoApprovers,
    HostLabelledFrozen,
    HostMoved,
    HostRemoved,
    HostPortChanged,
}

/// <summary>A restriction and the period in which it applied. <see cref="Until"/> is null while it applies.</summary>
internal sealed record Restriction(RestrictionKind Kind, DateTimeOffset Since)
{
    public DateTimeOffset? Until { get; set; }
}

/// <summary>The tenant's policy and inventory, which an admin restricts for a while as runs wait and execute (I9).</summary>
internal sealed class SimulatedConfiguration
{
    public const string EditedHost = "web-1";

    private static readonly PolicyData NormalPolicy = LoadPolicy("");
    private static readonly FrozenDictionary<RestrictionKind, PolicyData> StricterPolicies = new Dictionary<RestrictionKind, PolicyData>
    {
        [RestrictionKind.Freeze] = LoadPolicy("{id: freeze, when: environment == 'dev', deny: Frozen}"),
        [RestrictionKind.TimeFreeze] = LoadPolicy("{id: window, when: now.year >= 2000, deny: Outside the window}"),
        [RestrictionKind.TwoApprovers] = LoadPolicy("{id: pair, when: environment == 'dev', approval: 2 of approver}"),
    }.ToFrozenDictionary();

    private readonly SimulationContext _run;
    private readonly FixedDirectory<InventoryHost> _hosts = new();
    private readonly List<Restriction> _history = [];

    public SimulatedConfiguration(SimulationContext run)
    {
        _run = run;
        Policy = PolicyDataProvider.Open(null, run.Time);
        Registries = new(Policy, new FixedDirectory<AcceptedPolicy>(), new([new InventorySource<InventoryHost>(_hosts)]), isShared: false);
        Apply(null);
    }

    public PolicyDataProvider Policy { get; }

    public StepCheckRegistries Registries { get; }

    public IReadOnlyList<Restriction> History => _history;

    /// <summary>Makes a random plan look as if it had been compiled under the normal policy, with steps that change something.</summary>
    public static SessionPlan AdaptPlan(SessionPlan plan) => plan with
    {
        Environment = TargetEnvironment.Dev,
        PolicyRevision = NormalPolicy.Revision,
        Steps = [.. plan.Steps.Select(s => s.Ask is null ? s with { Command = new() { Argv = ["/bin/touch", $"{s.Number}"] } } : s)],
    };

    public async Task RestrictForAWhileAsync()
    {
        if (_history is [.., { Until: null }]) return;
        var restriction = new Restriction(_run.GetRandom("restrictions").PickOne(Enum.GetValues<RestrictionKind>()), _run.Time.GetUtcNow());
        _history.Add(restriction);
        Apply(restriction.Kind);
        _run.AddTimelineEntry("adam", $"restricts: {restriction.Kind}");
        await _run.DelayAsync(_run.NextFaultDuration(_run.Plan.Restrict, 5, 90));
        restriction.Until = _run.Time.GetUtcNow();
        Apply(null);
        _run.AddTimelineEntry("adam", "lifts the restriction");
    }

    private void Apply(RestrictionKind? kind)
    {
        var policy = kind is null ? NormalPolicy : StricterPolicies.GetValueOrDefault(kind.Value, NormalPolicy);
        Policy.SetTenantPolicies(new Dictionary<TenantId, PolicyData> { [new("demo")] = policy }.ToFrozenDictionary(), null);
        var hosts = Enumerable.Range(1, 4).Select(n => CreateHost($"web-{n}")).ToDictionary(host => host.Name);
        var edited = hosts[EditedHost];
        hosts[EditedHost] = kind switch
        {
            RestrictionKind.HostLabelledFrozen => edited with { Labels = edited.Labels.Add("frozen", "yes") },
            RestrictionKind.HostMoved => edited with { Environment = TargetEnvironment.Prod },
            RestrictionKind.HostPortChanged => edited with { Port = 2222 },
            _ => edited,
        };
        if (kind == RestrictionKind.HostRemoved) hosts.Remove(EditedHost);
        _hosts.Items = hosts;
    }

    private static InventoryHost CreateHost(string name) =>
        new() { Name = name, Address = "192.0.2.1", User = "deploy", KeyCredential = "key", Environment = TargetEnvironment.Dev };

    private static PolicyData LoadPolicy(string requirement) => PolicyData.Load(
        "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\nrequirements:\n"
            + "  - {id: frozen-host, when: \"hosts.exists(h, h.frozen == 'yes')\", deny: The host is frozen}\n"
            + (requirement.Length == 0 ? "" : $"  - {requirement}\n"),
        out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems));

    private sealed class FixedDirectory<T> : IRegistryDirectory<T>
    {
        public Dictionary<string, T> Items { get; set; } = [];

        public long Version => 0;

        public IReadOnlyDictionary<string, T> GetItems(TenantId tenant) => Items;

        public Task RefreshAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
