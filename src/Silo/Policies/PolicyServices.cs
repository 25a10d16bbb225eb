using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

internal static class PolicyServices
{
    /// <summary>Adds the policy data and, if it is configured, the Open Policy Agent client.</summary>
    public static IServiceCollection AddPolicyEvaluation(this IServiceCollection services, SiloSettings settings)
    {
        services.AddSingleton(s => PolicyDataSource.Open(
            settings.PolicyData,
            s.GetRequiredService<TimeProvider>(),
            PolicyChangeLog.To(s.GetRequiredService<ILoggerFactory>()),
            data => PolicyChangeLog.LogWarnings(s.GetRequiredService<ILoggerFactory>().CreateLogger("Policy"), data, data.Source)));
        if (settings.Opa is not { } opa) return services;
        OpaJudge.AddHttpClient(services, opa);
        return services.AddSingleton<IPolicyJudge>(s => ActivatorUtilities.CreateInstance<OpaJudge>(s, s.CreateHttpClient(nameof(OpaJudge)), opa));
    }
}
