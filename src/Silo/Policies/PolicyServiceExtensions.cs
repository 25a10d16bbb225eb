using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

internal static class PolicyServiceExtensions
{
    /// <summary>Adds the policy data and, if it is configured, the Open Policy Agent client.</summary>
    public static IServiceCollection AddPolicyEvaluation(this IServiceCollection services, SiloSettings settings)
    {
        services.AddSingleton(s => PolicyDataProvider.Open(
            settings.PolicyFilePath,
            s.GetRequiredService<TimeProvider>(),
            PolicyReloadLogger.CreateReloadCallback(s.GetRequiredService<ILoggerFactory>()),
            data => PolicyReloadLogger.LogWarnings(s.GetRequiredService<ILoggerFactory>().CreateLogger("Policy"), data, data.Source)));
        if (settings.Opa is not { } opa)
            return services.AddSingleton<IExternalPolicyEngine, NoExternalPolicyEngine>();
        OpaPolicyEvaluator.AddHttpClient(services, opa);
        return services.AddSingleton<IExternalPolicyEngine>(
            s => ActivatorUtilities.CreateInstance<OpaPolicyEvaluator>(s, s.CreateHttpClient(nameof(OpaPolicyEvaluator)), opa));
    }
}
