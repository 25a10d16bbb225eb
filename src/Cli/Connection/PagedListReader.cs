using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

internal static class PagedListReader
{
    /// <summary>Fetches every page of an API list and merges the items into a single page.</summary>
    /// <param name="path">The API path of the list. It must include a query string.</param>
    internal static async Task<JsonElement> ReadAllPagesAsync(ApiCommandContext call, string path)
    {
        var first = await call.Api.GetAsync(path, call.CancellationToken);
        if (first.GetText("next_cursor").Length == 0) return first;
        using var buffer = new MemoryStream();
        await using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteStartArray("items");
            for (var page = first; ;)
            {
                foreach (var item in page.GetItems("items")) item.WriteTo(json);
                if (page.GetText("next_cursor") is not { Length: > 0 } cursor)
                    break;
                page = await call.Api.GetAsync($"{path}&cursor={Uri.EscapeDataString(cursor)}", call.CancellationToken);
            }

            json.WriteEndArray();
            json.WriteNull("next_cursor");
            json.WriteEndObject();
        }

        return JsonElement.Parse(buffer.ToArray());
    }
}
