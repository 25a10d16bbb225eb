using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Clouds.Terraform;

/// <summary>The settings that tell one remote state from another. Only the real tool decides which state a step uses.</summary>
/// <param name="Settings">A value is null if it is computed.</param>
public sealed record TerraformBackend(string Type, ImmutableDictionary<string, string?> Settings)
{
    /// <summary>These hold no secrets. The worker's script lists the same names, in the same order.</summary>
    public static readonly ImmutableArray<string> LocationNames =
        ["storage_account_name", "container_name", "bucket", "prefix", "key", "path", "namespace", "secret_suffix", "schema_name"];

    private const int MaxLocationLength = 180;

    private static BoundedRegex CommentRegex =>
        field ??= new("""(?<text>"(?:[^"\\\n]|\\.)*")|#[^\n]*|//[^\n]*|/\*(?s:.*?)\*/""", RegexOptions.ExplicitCapture, 5000);

    private static BoundedRegex BlockRegex =>
        field ??= new("""(^|\{)[ \t]*backend[ \t]+"?(?<type>\w+)"?[ \t]*\{""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 5000);

    private static BoundedRegex SettingRegex =>
        field ??= new("""\b(?<name>\w+)[ \t]*=[ \t]*("(?<value>[^"$\\\n]*)"[ \t\r]*(?=$|\}))?""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 5000);

    public static bool IsConfigurationFile(string name) => !Path.GetFileName(name).StartsWith('.')
        && Path.GetExtension(name.EndsWith(".json", StringComparison.Ordinal) ? name[..^".json".Length] : name) is ".tf" or ".tofu";

    public static string RemoveComments(string text) => CommentRegex.Replace(text, match => match.Groups["text"].Value);

    /// <summary>Returns null unless the root module's files have exactly one backend block.</summary>
    public static TerraformBackend? FromModule(IEnumerable<string> texts)
    {
        var found = new List<TerraformBackend>();
        foreach (var text in texts.Where(text => text.Contains("backend", StringComparison.Ordinal)).Select(RemoveComments))
        {
            if (text.Contains("\"backend\":", StringComparison.Ordinal))
                return null;
            foreach (Match block in BlockRegex.Matches(text))
            {
                var empty = new TerraformBackend(block.Groups["type"].Value, ImmutableDictionary<string, string?>.Empty);
                found.Add(empty.WithFile(ReadBody(text, block.Index + block.Length)));
            }
        }

        return found is [var only] ? only : null;
    }

    /// <summary>Applies a value of <c>-backend-config</c>. Returns null if its file cannot be read.</summary>
    public TerraformBackend? WithOption(string value, Func<string, string?> readFile)
    {
        if (value.Split('=', 2) is [var name, var setting])
            return this with { Settings = Settings.SetItem(name.Trim(), setting) };
        return !value.EndsWith(".json", StringComparison.Ordinal) && readFile(value) is { } text ? WithFile(RemoveComments(text)) : null;
    }

    /// <summary>Returns a text such as <c>s3:bucket/network.tfstate</c>, or null if a part is unknown or unusual.</summary>
    public string? FormatLocation()
    {
        var parts = LocationNames.Where(Settings.ContainsKey).Select(name => Settings[name]).Where(value => value != "").ToList();
        var location = $"{Type}:{string.Join('/', parts)}";
        return !parts.Contains(null) && IsPlain(location) ? location : null;
    }

    internal static bool IsPlain(string text) =>
        text.Length is > 0 and <= MaxLocationLength && text.All(c => char.IsAsciiLetterOrDigit(c) || "_-./:@=+".Contains(c, StringComparison.Ordinal));

    private static string ReadBody(string text, int start)
    {
        var end = start;
        for (var depth = 1; depth > 0 && end < text.Length; end++)
        {
            if (text[end] == '{')
                depth++;
            else if (text[end] == '}')
                depth--;
        }

        return text[start..end];
    }

    private TerraformBackend WithFile(string text)
    {
        var settings = Settings;
        foreach (Match match in SettingRegex.Matches(text))
            settings = settings.SetItem(match.Groups["name"].Value, match.Groups["value"].Success ? match.Groups["value"].Value : null);
        return this with { Settings = settings };
    }
}
