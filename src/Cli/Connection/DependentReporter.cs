using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Names what depends on an item on standard error, before a <c>remove</c> command deletes it.</summary>
/// <param name="relation">The words before each kind of dependent.</param>
internal sealed class DependentReporter(string relation = "used by")
{
    private const int MaxNamesPerKind = 20;

    internal Option<bool> YesOption { get; } = new("--yes", "-y") { Description = "Do not ask at a terminal, even if something depends on it" };

    /// <summary>Prints the dependents. If there are any, a user at a terminal must confirm the removal.</summary>
    /// <param name="previewPath">The item's <c>removal</c> route.</param>
    /// <exception cref="CliFailureException">The user declined.</exception>
    internal async Task ConfirmAsync(ApiCommandContext call, string name, string previewPath)
    {
        var lines = await DescribeAsync(call, previewPath);
        foreach (var line in lines) call.Printer.PrintStatus(line);
        var shouldAsk = lines.Count > 0 && !call.GetValue(YesOption) && TerminalPrompt.IsAvailable(call.Context);
        if (shouldAsk && !await TerminalPrompt.ConfirmAsync(call.Context, $"Remove {name}?", call.CancellationToken))
            throw new CliFailureException($"{name} was not removed.");
    }

    private async Task<List<string>> DescribeAsync(ApiCommandContext call, string previewPath)
    {
        try
        {
            return FormatLines(await call.Api.SendAsync<ApiValue>(new(HttpMethod.Get, previewPath), call.CancellationToken));
        }
        catch (CliFailureException error) when (error.Details.Status is 401 or 403 or 404)
        {
            // The removal itself is refused for the same reason.
            return [];
        }
        catch (CliFailureException error) when (error is not ApiUnreachableException)
        {
            // A leaked credential must be removable even if the list is unavailable.
            return [$"could not check what depends on it: {error.Message}"];
        }
    }

    private List<string> FormatLines(ApiValue preview)
    {
        List<string> lines = [];
        foreach (var group in preview["dependents"].Items.GroupBy(item => (Kind: item["kind"].Text, IsWithdrawn: item["is_withdrawn"].Boolean)))
        {
            var names = string.Join(", ", group.Take(MaxNamesPerKind).Select(item => item["name"].Text));
            if (group.Count() > MaxNamesPerKind) names += $" and {group.Count() - MaxNamesPerKind} more";
            lines.Add(group.Key.IsWithdrawn == true
                ? $"removing it cancels run {names}, which needs it and has changed nothing"
                : $"{relation} {group.Key.Kind} {names}");
        }

        if (preview["hidden_count"].Number is > 0 and var hidden) lines.Add($"{relation} {hidden} more that you may not view");
        return lines;
    }
}
