using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Removes a target or credential, and names what depended on it on standard error.</summary>
internal static class DependentReporter
{
    private const int MaxNamesPerKind = 20;

    /// <param name="previewPath">The item's <c>removal</c> route, which must be read while the item exists.</param>
    /// <param name="remove">Removes the item, prints the result and returns the exit code.</param>
    internal static async Task<int> RemoveAsync(ApiCommandContext call, string previewPath, Func<Task<int>> remove)
    {
        var lines = await DescribeAsync(call, previewPath);
        var exitCode = await remove();
        foreach (var line in lines) call.Printer.PrintStatus(line);
        return exitCode;
    }

    private static async Task<List<string>> DescribeAsync(ApiCommandContext call, string previewPath)
    {
        try
        {
            return FormatLines(await call.Api.SendAsync<ApiValue>(new(HttpMethod.Get, previewPath), call.CancellationToken));
        }
        catch (CliFailureException error) when (error is not ApiUnreachableException)
        {
            // A leaked credential must be removable even if the list is unavailable.
            return [$"could not check what depends on it: {error.Message}"];
        }
    }

    private static List<string> FormatLines(ApiValue preview)
    {
        List<string> lines = [];
        foreach (var group in preview["dependents"].Items.GroupBy(item => (Kind: item["kind"].Text, IsWithdrawn: item["is_withdrawn"].Boolean)))
        {
            var names = string.Join(", ", group.Take(MaxNamesPerKind).Select(item => item["name"].Text));
            if (group.Count() > MaxNamesPerKind) names += $" and {group.Count() - MaxNamesPerKind} more";
            lines.Add(group.Key.IsWithdrawn == true
                ? $"cancelled run {names}, which needed it and had changed nothing"
                : $"used by {group.Key.Kind} {names}");
        }

        if (preview["hidden_count"].Number is > 0 and var hidden) lines.Add($"used by {hidden} more that you may not view");
        return lines;
    }
}
