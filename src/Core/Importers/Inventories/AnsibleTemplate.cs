using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Expands templates that are simple variable references, such as <c>{{ inventory_hostname }}.example.com</c>. Other templates are left
/// unchanged.
/// </summary>
/// <param name="valueOf">Returns the value of one of the host's variables.</param>
internal sealed partial class AnsibleTemplate(string name, Func<string, string?> valueOf)
{
    private const int MostNames = 100, MaxLength = 4096;
    private int _names;

    /// <summary>Returns the text with its variables expanded, or the original text if any variable is unknown.</summary>
    public string? Fill(string? text)
    {
        _names = 0;
        return text is null || !IsOne(text) ? text : Filled(text) ?? text;
    }

    public static bool IsOne(string text) => text.Contains("{{", StringComparison.Ordinal) || text.Contains("{%", StringComparison.Ordinal);

    private string? Filled(string text)
    {
        // Bound the recursion: a value may reference other variables, including itself.
        if (text.Length > MaxLength || _names > MostNames) return null;
        var isWhole = true;
        var filled = Name().Replace(text, match =>
        {
            var value = ++_names > MostNames ? null : ValueOf(match.Groups["name"].Value) is { } found ? Filled(found) : null;
            isWhole &= value is not null;
            return value ?? "";
        });
        return isWhole && !IsOne(filled) ? filled : null;
    }

    private string? ValueOf(string variable) => variable switch
    {
        "inventory_hostname" => name,
        "inventory_hostname_short" => name.Split('.')[0],
        _ => valueOf(variable),
    };

    [GeneratedRegex(@"\{\{\s*(?<name>[A-Za-z_]\w*)\s*\}\}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex Name();
}
