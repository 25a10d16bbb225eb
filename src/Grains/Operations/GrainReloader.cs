using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Cavra.Actors.Grains.Sessions;
using Orleans.Metadata;

namespace Cavra.Actors.Grains.Operations;

/// <summary>Tracks this silo's activations, so that they can all be loaded again after the database has lost commits.</summary>
public sealed class GrainReloader : IConfigureGrainContextProvider, IConfigureGrainContext
{
    private readonly ConditionalWeakTable<IGrainContext, object?> _activations = [];

    public bool TryGetConfigurator(GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        configurator = this;
        return true;
    }

    public void Configure(IGrainContext context) => _activations.TryAdd(context, null);

    /// <summary>Deactivates Cavra's grains. Calls that have not started go to their next activations.</summary>
    public void DeactivateAll()
    {
        foreach (var (activation, _) in _activations)
        {
            if (activation.GrainInstance is not { } grain || grain.GetType().Assembly != typeof(GrainReloader).Assembly) continue;
            activation.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The database lost commits."));
            (grain as ExecutionSession)?.ReleaseWaiters();
        }
    }
}
