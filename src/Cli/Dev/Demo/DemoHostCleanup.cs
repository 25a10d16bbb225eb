using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Stops or removes the demo hosts on this machine. Removal also deletes them from the inventory if the API is running.</summary>
internal static class DemoHostCleanup
{
    private static readonly TimeSpan InventoryTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Removes the demo hosts from the inventory and from this machine.</summary>
    /// <returns>Whether any demo hosts existed.</returns>
    /// <exception cref="CliFailureException">
    /// Updating the inventory or removing a host failed. The hosts are removed even if the inventory update fails.
    /// </exception>
    internal static async Task<bool> RemoveAsync(DataDirectory data, CancellationToken cancellationToken)
    {
        CliFailureException? inventoryError = null;
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(InventoryTimeout);
            using var api = DemoInventoryClient.CreateApiClient(data);
            if (api is not null) await new DemoInventoryClient(api.Client).UnregisterHostsAsync(timeout.Token);
        }
        catch (CliFailureException e)
        {
            inventoryError = e;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            inventoryError = new CliFailureException(
                $"demo_inventory_unchanged: The server did not respond within {InventoryTimeout.TotalSeconds:0} s.");
        }

        var removed = await DemoHostManager.RemoveAsync(data, cancellationToken);
        return inventoryError is null ? removed : throw inventoryError;
    }

    /// <summary>
    /// Removes the demo hosts and prints any error instead of throwing, so that a failure cannot block deleting the instance.
    /// </summary>
    internal static Task TryRemoveAsync(CliContext context, DataDirectory data) =>
        RunAndPrintOutcomeAsync(context, data, "removed", () => RemoveAsync(data, CancellationToken.None));

    /// <summary>
    /// Stops the demo hosts when the instance stops. Their files and keys are kept, and <c>cavra demo hosts</c> starts them again.
    /// </summary>
    internal static Task TryStopAsync(CliContext context, DataDirectory data) =>
        RunAndPrintOutcomeAsync(context, data, "stopped", () => DemoHostManager.StopAsync(data, CancellationToken.None));

    private static async Task RunAndPrintOutcomeAsync(CliContext context, DataDirectory data, string pastTenseVerb, Func<Task<bool>> operation)
    {
        if (!Directory.Exists(data.DemoDirectory)) return;
        try
        {
            if (await operation()) await context.Out.WriteLineAsync($"cavra: {pastTenseVerb} the demo hosts");
        }
        catch (CliFailureException e)
        {
            await context.Error.WriteLineAsync(
                $"cavra: the demo hosts could not be fully {pastTenseVerb}: {TerminalTextEscaper.EscapeLine(e.Message)}");
        }
    }
}
