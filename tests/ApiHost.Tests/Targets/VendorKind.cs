using System.Runtime.CompilerServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.WorkerAgent.Changes;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>A kind of target that the product does not know: a vendor's HTTP API, with a token.</summary>
internal sealed class VendorKind : WorkerTargetKind<Vendor>
{
    public const string KindName = "vendor";
    public const string TokenVariable = "VENDOR_TOKEN";

    public override string Name => KindName;

    public override ImmutableArray<object> Rules { get; } = [new VendorPreviews(), new VendorUndoRules()];

    [ModuleInitializer]
    internal static void Register()
    {
        TargetKinds.Register(new VendorKind());
        ChangeHandlers.Register(commands => new VendorChangeHandler(commands));
    }

    protected override IEnumerable<string> ListEndpoints(Vendor target) => [target.Endpoint];

    protected override IEnumerable<CredentialUse> ListLogins(Vendor target) => [new(target.Credential, TokenVariable, 300)];
}

internal sealed record Vendor(string Name, string Endpoint, string Credential, ImmutableSortedDictionary<string, string> Labels) : IInventoryTarget
{
    public string Kind => VendorKind.KindName;

    public TargetEnvironment Environment { get; init; } = TargetEnvironment.Prod;

    public string? NetworkSegment => null;

    public ImmutableArray<string> ListIdentities() => [Endpoint];
}

/// <summary>Keeps the vendors in memory, for all tenants alike.</summary>
internal sealed class VendorInventory : IInventorySource
{
    private ImmutableDictionary<string, Vendor> _vendors = [];
    private long _version;

    public long Version => Interlocked.Read(ref _version);

    public void Put(Vendor vendor)
    {
        ImmutableInterlocked.Update(ref _vendors, vendors => vendors.SetItem(vendor.Name, vendor));
        Interlocked.Increment(ref _version);
    }

    public TargetInventory AddTo(TargetInventory inventory, TenantId tenant) => inventory.With(_vendors);

    public Task RefreshAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
