namespace Cavra.Actors.Assurance;

/// <summary>Sends release assurance events to notification providers.</summary>
public interface IAssuranceNotifier
{
    /// <summary>The enabled provider types, in the contract's order.</summary>
    ImmutableArray<string> Providers { get; }

    /// <summary>
    /// Sends an event to the given providers in parallel and completes when each has accepted it or failed its last attempt. Completes
    /// within <see cref="DeliveryTimeout"/>, so it is safe to await in a grain turn. Provider failures are returned as results, never thrown.
    /// </summary>
    /// <param name="providers">A subset of <see cref="Providers"/>.</param>
    Task<ImmutableArray<ProviderDelivery>> DeliverEventAsync(ImmutableArray<string> providers, AssuranceEvent assuranceEvent, DeliveryOrder order);

    /// <summary>The timeout for a delivery including all retries. It is shorter than the 30-second grain call timeout.</summary>
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(20);
}
