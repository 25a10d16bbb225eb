using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Reads from the server through routes that the previous release has and that change nothing.</summary>
internal sealed class UpgradeApiReader(ApiCommandContext call)
{
    private const int PageSize = 200;

    internal static T Parse<T>(JsonElement json) => json.Deserialize((JsonTypeInfo<T>)WireJson.Options.GetTypeInfo(typeof(T)))!;

    internal static T? ParseName<T>(string name)
        where T : struct, Enum => WireNames<T>.TryParse(name, out var value) ? value : null;

    /// <summary>Returns the <c>inputs</c> of a run or schedule, each as JSON text.</summary>
    internal static ImmutableSortedDictionary<string, string> ReadInputs(JsonElement owner) =>
        owner.GetByPath("inputs") is { ValueKind: JsonValueKind.Object } inputs
            ? inputs.EnumerateObject().ToImmutableSortedDictionary(input => input.Name, input => input.Value.GetRawText(), StringComparer.Ordinal)
            : ImmutableSortedDictionary<string, string>.Empty;

    internal Task<JsonElement> GetAsync(string path) => call.Api.GetAsync("/api/v1/" + path, call.CancellationToken);

    /// <summary>Returns the items of a list. Stops at the first page that exceeds <paramref name="limit"/>.</summary>
    internal async Task<List<JsonElement>> ListAsync(string path, int limit, string filter = "")
    {
        var items = new List<JsonElement>();
        var cursor = "";
        for (var pages = 0; pages <= limit / PageSize; pages++)
        {
            var page = await GetAsync($"{path}?limit={PageSize}{filter}{cursor}");
            items.AddRange(page.GetItems("items"));
            if (page.GetText("next_cursor") is not { Length: > 0 } next) break;
            cursor = "&cursor=" + Uri.EscapeDataString(next);
        }

        return items;
    }

    internal Task<JsonElement> PreviewAsync(string runbookId, EnvironmentProfile profile, ImmutableSortedDictionary<string, string> inputs) =>
        call.Api.PostAsync("/api/v1/executions/preview", json =>
        {
            json.WriteString("ticket_id", UpgradePlanner.PreviewTicket);
            json.WriteString("runbook_id", runbookId);
            json.WriteString("environment_profile", profile.ToWireName());
            json.WriteStartObject("inputs");
            foreach (var (name, value) in inputs)
            {
                json.WritePropertyName(name);
                json.WriteRawValue(value);
            }

            json.WriteEndObject();
        }, null, call.CancellationToken);
}
