namespace Cavra.Actors.Assurance;

/// <summary>Sends release assurance events to notification providers.</summary>
public interface IAssuranceConnectors
{
    /// <summary>The enabled provider types, in the contract's order.</summary>
    ImmutableArray<string> Providers { get; }

    /// <summary>
    /// Sends an event to the given providers in parallel and completes when each has accepted it or failed its last attempt. Completes
    /// within <see cref="Bound"/>, so it is safe to await in a grain turn. Provider failures are returned as results, never thrown.
    /// </summary>
    /// <param name="providers">A subset of <see cref="Providers"/>.</param>
    Task<ImmutableArray<ProviderDelivery>> Deliver(ImmutableArray<string> providers, AssuranceEvent told, DeliveryOrder order);

    /// <summary>The timeout for a delivery including all retries. It is shorter than the 30-second grain call timeout.</summary>
    static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);
}
