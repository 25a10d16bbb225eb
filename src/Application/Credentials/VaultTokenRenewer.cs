using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.VaultIntegration.Servers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Keeps the server's Vault tokens valid while it runs, and revokes the token of its login when it stops.</summary>
public sealed partial class VaultTokenRenewer(ServerVaultIdentities vault, TimeProvider time, ILogger<VaultTokenRenewer> log)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LogoutTimeout = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Logs out after all services have stopped, because the last checkpoint still needs the token.</summary>
    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (vault.Login is not { } login)
            return;
        using var correlation = VaultCorrelation.BeginPurposeScope("server-logout");
        using var timeout = new CancellationTokenSource(LogoutTimeout);
        try
        {
            await login.LogOutAsync(timeout.Token);
        }
        catch (Exception error) when (error is VaultException or OperationCanceledException)
        {
            LogTokenNotRevoked(error.Message);
        }
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(vault.Identities.Select(identity => KeepTokenValidAsync(identity, stoppingToken)));

    private async Task KeepTokenValidAsync(IVaultIdentity identity, CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(CheckInterval, time);
        string? reported = null;
        do
        {
            var problem = await identity.RenewTokenIfDueAsync(stoppingToken);
            if (problem is not null && problem != reported) LogVaultAccessProblem(problem);
            reported = problem;
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    [LoggerMessage(9510, LogLevel.Warning, "The server's Vault token needs attention: {Problem}")]
    private partial void LogVaultAccessProblem(string problem);

    [LoggerMessage(9511, LogLevel.Warning, "The server's Vault token was not revoked and remains valid until it expires: {Problem}")]
    private partial void LogTokenNotRevoked(string problem);
}

/// <summary>Registers the server's access to Vault.</summary>
public static class ServerVaultExtensions
{
    /// <summary>Adds <see cref="ServerVaultIdentities"/> and its token renewal. Calling it again has no effect.</summary>
    public static IServiceCollection AddServerVault(this IServiceCollection services)
    {
        services.TryAddSingleton(s =>
        {
            var configuration = s.GetRequiredService<IConfiguration>();
            return new ServerVaultIdentities(name => configuration["VAULT:" + name], s.GetRequiredService<TimeProvider>());
        });
        return services.AddHostedService<VaultTokenRenewer>();
    }
}
