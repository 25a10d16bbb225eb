using Cavra.Actors.Identity;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Runs the CPU-bound part of planning outside the planning grain, which handles one turn at a time.</summary>
public interface IPlanThreads
{
    /// <summary>Runs a pure function. It must not touch the grain's state.</summary>
    /// <exception cref="TimeoutException">The tenant's threads stayed busy for too long.</exception>
    Task<T> RunAsync<T>(TenantId tenant, Func<T> work);
}
