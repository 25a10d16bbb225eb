namespace Cavra.Actors.Assurance;

/// <summary>The connectors that are providers of release assurance.</summary>
public interface IAssuranceConnectors
{
    /// <summary>Types of enabled connectors, in the contract's order.</summary>
    ImmutableArray<string> Providers { get; }

    /// <summary>
    /// Tells some of them, all at the same time, and answers when each has taken it or the last attempt has failed: after <see cref="Bound"/> at the
    /// latest, so that it may be waited for within a grain's turn. Never throws for what connectors do.
    /// </summary>
    /// <param name="providers">Some of <see cref="Providers"/>.</param>
    Task<ImmutableArray<ProviderDelivery>> Deliver(ImmutableArray<string> providers, AssuranceEvent told, DeliveryOrder order);

    /// <summary>Bound of a delivery with all its attempts: below the 30 seconds of a call.</summary>
    static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);
}
