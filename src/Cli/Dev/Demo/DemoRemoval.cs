using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Stops or removes the demo hosts on this machine. Removal also deletes them from the inventory if the API is running.</summary>
internal static class DemoRemoval
{
    private static readonly TimeSpan InventoryLimit = TimeSpan.FromSeconds(15);

    /// <summary>Removes the demo hosts from the inventory and from this machine.</summary>
    /// <returns>Whether any demo hosts existed.</returns>
    /// <exception cref="CliFailureException">
    /// Updating the inventory or removing a host failed. The hosts are removed even if the inventory update fails.
    /// </exception>
    internal static async Task<bool> RemoveAsync(DataDirectory data, CancellationToken cancellationToken)
    {
        CliFailureException? refusal = null;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(InventoryLimit);
            using var api = DemoInventory.Connect(data);
            if (api is not null) await new DemoInventory(api).RemoveAsync(limit.Token);
        }
        catch (CliFailureException e)
        {
            refusal = e;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            refusal = new CliFailureException($"demo_inventory_unchanged: The server did not respond within {InventoryLimit.TotalSeconds:0} s.");
        }

        var removed = await DemoHosts.RemoveAsync(data, cancellationToken);
        return refusal is null ? removed : throw refusal;
    }

    /// <summary>
    /// Removes the demo hosts and prints any error instead of throwing, so that a failure cannot block deleting the instance.
    /// </summary>
    internal static Task TryRemoveAsync(CliContext context, DataDirectory data) =>
        TryAsync(context, data, "removed", () => RemoveAsync(data, CancellationToken.None));

    /// <summary>
    /// Stops the demo hosts when the instance stops. Their files and keys are kept, and <c>cavra demo hosts</c> starts them again.
    /// </summary>
    internal static Task StopAsync(CliContext context, DataDirectory data) =>
        TryAsync(context, data, "stopped", () => DemoHosts.StopAsync(data, CancellationToken.None));

    private static async Task TryAsync(CliContext context, DataDirectory data, string done, Func<Task<bool>> change)
    {
        if (!Directory.Exists(data.Demo)) return;
        try
        {
            if (await change()) await context.Out.WriteLineAsync($"cavra: {done} the demo hosts");
        }
        catch (CliFailureException e)
        {
            await context.Error.WriteLineAsync($"cavra: the demo hosts could not be fully {done}: {SafeText.Line(e.Message)}");
        }
    }
}
