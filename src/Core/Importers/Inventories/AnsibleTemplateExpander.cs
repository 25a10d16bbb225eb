using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Expands templates that are simple variable references, such as <c>{{ inventory_hostname }}.example.com</c>. Other templates are left
/// unchanged.
/// </summary>
/// <param name="getVariable">Returns the value of one of the host's variables.</param>
internal sealed class AnsibleTemplateExpander(string hostName, Func<string, string?> getVariable)
{
    private const int MaxExpansions = 100, MaxLength = 4096;
    private int _expansionCount;

    /// <summary>Returns the text with its variables expanded, or the original text if any variable is unknown.</summary>
    public string? Expand(string? text)
    {
        _expansionCount = 0;
        return text is null || !ContainsTemplate(text) ? text : ExpandRecursively(text) ?? text;
    }

    public static bool ContainsTemplate(string text) =>
        text.Contains("{{", StringComparison.Ordinal) || text.Contains("{%", StringComparison.Ordinal);

    private string? ExpandRecursively(string text)
    {
        // Bound the recursion: a value may reference other variables, including itself.
        if (text.Length > MaxLength || _expansionCount > MaxExpansions) return null;
        var isComplete = true;
        var expanded = VariableReferenceRegex.Replace(text, match =>
        {
            var value = ++_expansionCount > MaxExpansions
                ? null
                : ResolveVariable(match.Groups["name"].Value) is { } rawValue ? ExpandRecursively(rawValue) : null;
            isComplete &= value is not null;
            return value ?? "";
        });
        return isComplete && !ContainsTemplate(expanded) ? expanded : null;
    }

    private string? ResolveVariable(string variable) => variable switch
    {
        "inventory_hostname" => hostName,
        "inventory_hostname_short" => hostName.Split('.')[0],
        _ => getVariable(variable),
    };

    private static BoundedRegex VariableReferenceRegex => field ??= new(
        @"\{\{\s*(?<name>[A-Za-z_]\w*)\s*\}\}", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
