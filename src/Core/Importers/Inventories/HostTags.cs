using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Parses tags exported by other tools as a mapping, a list or a string. A tag without a value becomes a host group.</summary>
internal static class HostTags
{
    /// <summary>Returns the key-value tags as labels, and the tags without a value separately.</summary>
    public static (List<KeyValuePair<string, string?>> Labels, List<string> Words) Read(RawNode? tags)
    {
        var (labels, words) = (new List<KeyValuePair<string, string?>>(), new List<string>());
        switch (tags)
        {
            case RawMap map:
                labels.AddRange(map.Fields.Select(f => new KeyValuePair<string, string?>(f.Name, (f.Value as RawScalar)?.Text)));
                break;
            case RawList list:
                foreach (var item in list.Items) Add(item, labels, words);
                break;
            case RawScalar { Text: var text }:
                foreach (var word in Split(text)) Add(word, labels, words);
                break;
        }

        return (labels, words);
    }

    /// <summary>Returns the names in a list or a delimited string.</summary>
    public static IEnumerable<string> Words(RawNode? words) => words switch
    {
        RawList list => list.Items.OfType<RawScalar>().Select(i => i.Text.Trim()).Where(w => w.Length > 0),
        RawScalar { Text: var text } => Split(text),
        _ => [],
    };

    private static string[] Split(string text) => text.Split([' ', ',', ';', '|', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static void Add(RawNode item, List<KeyValuePair<string, string?>> labels, List<string> words)
    {
        // Cloud providers export tags as objects with a key and a value.
        if (item is RawMap map && map.Fields.FirstOrDefault(f => f.Name is "Key" or "key" or "name")?.Value is RawScalar key)
            labels.Add(new(key.Text, (map.Fields.FirstOrDefault(f => f.Name is "Value" or "value")?.Value as RawScalar)?.Text));
        else if (item is RawScalar { Text: var text }) Add(text.Trim(), labels, words);
    }

    private static void Add(string word, List<KeyValuePair<string, string?>> labels, List<string> words)
    {
        var sign = word.AsSpan().IndexOfAny('=', ':');
        if (sign < 0) words.Add(word);
        else if (sign > 0) labels.Add(new(word[..sign], word[(sign + 1)..]));
    }
}
