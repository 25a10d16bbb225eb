using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Takes the demo hosts out of the inventory, while the API answers, and off this machine.</summary>
internal static class DemoRemoval
{
    private static readonly TimeSpan InventoryLimit = TimeSpan.FromSeconds(15);

    /// <returns>Whether there were hosts.</returns>
    /// <exception cref="CliFailureException">The inventory or a host could not be changed. The former does not keep the hosts.</exception>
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

    /// <summary>The same when the installation is deleted, which a failure must not prevent.</summary>
    internal static Task TryRemoveAsync(CliContext context, DataDirectory data) =>
        TryAsync(context, data, "removed", () => RemoveAsync(data, CancellationToken.None));

    /// <summary>Ends the hosts with the installation. They keep their files and keys, and come back with <c>demo hosts</c>.</summary>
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
