using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Accounts;

/// <summary>Registers the services for service accounts.</summary>
internal static class ServiceAccountExtensions
{
    /// <summary>Registers the service account directory, authorizer and editor, on both silos and cluster clients.</summary>
    public static IServiceCollection AddServiceAccounts(this IServiceCollection services, SiloSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return services.AddHostedSingleton<IAccountDirectory, AccountDirectory>().AddTransient<ServiceAccountAuthorizer>()
            .AddSingleton<ServiceAccountEditor>().AddSingleton<IRestoreHold, RestoreHold>();
    }
}
