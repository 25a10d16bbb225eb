using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Activates <c>CAVRA_INITIAL_PRESET</c> under the same conditions as an admin's first choice: only in a new tenant.</summary>
internal sealed partial class InitialPresetStartupService(
    PolicyPresetService presets, ApiSettings settings, ILogger<InitialPresetStartupService> logger) : IHostedLifecycleService
{
    /// <inheritdoc/>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (settings is not { InitialPreset: { } preset, AdminTenant: { } tenant }) return;
        var actor = Actor.ForSystem(new TenantId(tenant)) with { Roles = [Roles.Admin] };
        if (!await presets.CanChooseAloneAsync(actor, cancellationToken)) return;
        var outcome = await presets.ChoosePresetAsync(new ChangeAuthor(actor, null), preset, "Chosen at installation", cancellationToken);
        if (outcome.Item is null) LogNotActivated(preset);
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(5182, LogLevel.Warning, "The initial preset was not activated. To choose it, run: cavra policy preset {Preset}")]
    private partial void LogNotActivated(string preset);
}
