using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Parses tags exported by other tools as a mapping, a list or a string. A tag without a value becomes a host group.</summary>
internal static class HostTagParser
{
    /// <summary>Returns the key-value tags as labels, and the tags without a value separately.</summary>
    public static (List<KeyValuePair<string, string?>> Labels, List<string> Words) ParseTags(RawNode? tags)
    {
        var (labels, bareTags) = (new List<KeyValuePair<string, string?>>(), new List<string>());
        switch (tags)
        {
            case RawMap map:
                labels.AddRange(map.Fields.Select(f => new KeyValuePair<string, string?>(f.Name, (f.Value as RawScalar)?.Text)));
                break;
            case RawList list:
                foreach (var item in list.Items) AddTagFromNode(item, labels, bareTags);
                break;
            case RawScalar { Text: var text }:
                foreach (var word in SplitOnDelimiters(text)) AddTagFromText(word, labels, bareTags);
                break;
        }

        return (labels, bareTags);
    }

    /// <summary>Returns the names in a list or a delimited string.</summary>
    public static IEnumerable<string> ParseNames(RawNode? node) => node switch
    {
        RawList list => list.Items.OfType<RawScalar>().Select(i => i.Text.Trim()).Where(w => w.Length > 0),
        RawScalar { Text: var text } => SplitOnDelimiters(text),
        _ => [],
    };

    private static string[] SplitOnDelimiters(string text) => text.Split([' ', ',', ';', '|', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static void AddTagFromNode(RawNode item, List<KeyValuePair<string, string?>> labels, List<string> bareTags)
    {
        // Cloud providers export tags as objects with a key and a value.
        if (item is RawMap map && map.Fields.FirstOrDefault(f => f.Name is "Key" or "key" or "name")?.Value is RawScalar key)
            labels.Add(new(key.Text, (map.Fields.FirstOrDefault(f => f.Name is "Value" or "value")?.Value as RawScalar)?.Text));
        else if (item is RawScalar { Text: var text }) AddTagFromText(text.Trim(), labels, bareTags);
    }

    private static void AddTagFromText(string tag, List<KeyValuePair<string, string?>> labels, List<string> bareTags)
    {
        var separatorIndex = tag.AsSpan().IndexOfAny('=', ':');
        if (separatorIndex < 0) bareTags.Add(tag);
        else if (separatorIndex > 0) labels.Add(new(tag[..separatorIndex], tag[(separatorIndex + 1)..]));
    }
}
