using System.Data.Common;
using Cavra.Actors.Storage;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Enrollment;
using Cavra.Actors.UserAccounts.OAuth;
using Cavra.Actors.UserAccounts.Pages;
using Cavra.Actors.UserAccounts.SignIns;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Routing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.UserAccounts;

/// <summary>Adds built-in accounts to an API host (docs/adr/0045).</summary>
public static class UserAccountExtensions
{
    // A separate pool keeps anonymous requests from taking the connections that runs need.
    private const int MaxConnections = 4;

    public static IServiceCollection AddUserAccounts(this IServiceCollection services, Func<IServiceProvider, PostgresStorage> getStorage)
    {
        services.AddKeyedSingleton(nameof(UserAccountContext), (provider, _) => getStorage(provider).CreateWriterDataSource(MaxConnections));
        services.AddDbContext<UserAccountContext>(
            (provider, context) => context.UseNpgsql(provider.GetRequiredKeyedService<DbDataSource>(nameof(UserAccountContext))),
            optionsLifetime: ServiceLifetime.Singleton);
        services.AddScoped<InvitationService>().AddScoped<SignInStore>();

        services.AddIdentityCore<UserAccount>();
        services.AddScoped<UserAccountStore>().AddScoped<IUserStore<UserAccount>>(provider => provider.GetRequiredService<UserAccountStore>());
        services.AddScoped<IPasskeyHandler<UserAccount>, PasskeyHandler<UserAccount>>();
        services.AddOptions<IdentityPasskeyOptions>().Configure<UserAccountOptions>(PasskeyVerifier.Configure);
        services.Configure<PasswordHasherOptions>(PasswordHashService.Configure);
        services.AddAuthentication().AddCookie(BrowserSignInService.CookieScheme);
        services.AddOptions<CookieAuthenticationOptions>(BrowserSignInService.CookieScheme)
            .Configure<UserAccountOptions>(BrowserSignInService.ConfigureCookie);

        services.AddSingleton<PageWriter>().AddSingleton<TicketProtector>().AddSingleton<PasswordHashService>().AddSingleton<ActiveSignInCache>();
        services.AddScoped<AttemptLimiter>().AddScoped<SignInAuditor>().AddScoped<BrowserSignInService>().AddScoped<OneTimeCodeService>();
        services.AddScoped<PasswordVerifier>().AddScoped<PasskeyVerifier>().AddScoped<SignInForm>();
        services.AddScoped<EnrollmentService>().AddScoped<EnrollmentForm>().AddScoped<FirstAdminService>();
        services.AddOAuthServer();
        return services.AddHostedService<ExpiredSignInCleaner>();
    }

    public static void MapUserAccounts(this IEndpointRouteBuilder routes)
    {
        routes.MapAccountAsset("account.css", "text/css");
        routes.MapAccountAsset("account.js", "text/javascript");
        routes.MapAccountPage<SignInPage>(BrowserSignInService.SignInPath);
        routes.MapAccountPage<OwnAccountPage>(BrowserSignInService.AccountPath);
        routes.MapAccountPage<InvitationPage>(InvitationService.PagePath);
        routes.MapAccountPage<EnrollmentPage>(EnrollmentPage.Path);
        routes.MapOAuthServer();
    }

    /// <summary>Loads the token keys and registers the OAuth clients. Call this before the server listens.</summary>
    public static async Task StartUserAccountsAsync(this IServiceProvider services, CancellationToken cancellationToken)
    {
        await services.GetRequiredService<TokenKeyRing>().LoadOrCreateAsync(cancellationToken);
        await using var scope = services.CreateAsyncScope();
        await using var transaction = await scope.ServiceProvider.GetRequiredService<UserAccountContext>().BeginExclusiveAsync(cancellationToken);
        await scope.ServiceProvider.GetRequiredService<OAuthClientCatalog>().RegisterAsync(cancellationToken);
        // The first use creates the cookie key. Without the lock, servers that start together could each create their own.
        _ = services.GetRequiredService<TicketProtector>().Protect("", "startup", TimeSpan.Zero);
        await transaction.CommitAsync(cancellationToken);
    }
}
