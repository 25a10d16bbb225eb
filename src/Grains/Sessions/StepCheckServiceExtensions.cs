using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Grains.Sessions;

public static class StepCheckServiceExtensions
{
    /// <summary>Adds the check before each step, without which no run can be loaded.</summary>
    /// <param name="isShared">Returns whether other servers also change the policy and inventory.</param>
    public static IServiceCollection AddStepChecks(this IServiceCollection services, Func<IServiceProvider, bool> isShared) =>
        services.AddSingleton<IStepCheckSource>(provider => ActivatorUtilities.CreateInstance<StepCheckRegistries>(provider, isShared(provider)));
}
