using System.Text.Encodings.Web;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Formats playbook variables as YAML with every string tagged <c>!unsafe</c>. Otherwise Ansible would evaluate Jinja expressions in the
/// values.
/// </summary>
internal static partial class PlaybookVariables
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Formats a string with the <c>!unsafe</c> tag, so that Ansible does not evaluate it as a template.</summary>
    public static string Text(string text) => "!unsafe " + Quoted(text);

    /// <summary>
    /// Formats a label value with its original inventory type. Booleans and integers are unquoted, because Ansible would treat the string
    /// <c>false</c> as true.
    /// </summary>
    public static string Label(string text) => text is "true" or "false" || Whole().IsMatch(text) ? text : Text(text);

    /// <summary>
    /// Quotes a string without the <c>!unsafe</c> tag. Use it for names, and for strings that Ansible should evaluate as templates.
    /// </summary>
    public static string Quoted(string text) => JsonSerializer.Serialize(text, Readable);

    /// <summary>Builds the content of an <c>--extra-vars</c> file from <c>NAME=TEXT</c> or a JSON object.</summary>
    public static string File(string variable)
    {
        if (variable[0] != '{')
            return $"{{{Quoted(variable[..variable.IndexOf('=', StringComparison.Ordinal)])}: {Text(variable[(variable.IndexOf('=', StringComparison.Ordinal) + 1)..])}}}\n";
        using var document = JsonDocument.Parse(variable);
        var yaml = new StringBuilder();
        Write(yaml, document.RootElement);
        return yaml.Append('\n').ToString();
    }

    /// <summary>
    /// Builds an <c>--extra-vars</c> file in which each host has its own value. Extra variables override all others and are global, so each
    /// is written as a template that looks up the current host.
    /// </summary>
    /// <param name="place">The variable's index among the command's variables.</param>
    /// <param name="variables">The variable's value for each host.</param>
    public static string FileOfHosts(int place, IReadOnlyList<(string Host, string Variable)> variables)
    {
        if (variables.DistinctBy(v => v.Variable).Count() == 1)
            return File(variables[0].Variable);
        var own = string.Create(CultureInfo.InvariantCulture, $"cavra_of_hosts_{place}");
        var yaml = new StringBuilder($"{{{own}: ");
        Join(yaml, '{', variables, '}', v => yaml.Append(Quoted(v.Host)).Append(": ").Append(File(v.Variable).TrimEnd('\n')));
        foreach (var (name, isText) in variables.SelectMany(v => Names(v.Variable)).DistinctBy(n => n.Name))
            yaml.Append(", ").Append(Quoted(name)).Append(": ")
                .Append(Quoted($"{{{{ {own}[inventory_hostname][{Quoted(name)}]{(isText ? " | string" : "")} }}}}"));
        return yaml.Append("}\n").ToString();
    }

    /// <summary>
    /// Returns the names that a variable argument sets, and whether each value is a string. Ansible would otherwise convert a string such
    /// as <c>True</c> to another type.
    /// </summary>
    private static List<(string Name, bool IsText)> Names(string variable)
    {
        if (variable[0] != '{')
            return [(variable[..variable.IndexOf('=', StringComparison.Ordinal)], true)];
        using var document = JsonDocument.Parse(variable);
        return [.. document.RootElement.EnumerateObject().Select(field => (field.Name, field.Value.ValueKind == JsonValueKind.String))];
    }

    public static string? JsonProblem(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return null;
        }
        catch (JsonException error)
        {
            return $"The variables are not a valid JSON object: {error.Message}";
        }
    }

    private static void Write(StringBuilder yaml, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                Join(yaml, '{', value.EnumerateObject(), '}', field =>
                {
                    yaml.Append(Quoted(field.Name)).Append(": ");
                    Write(yaml, field.Value);
                });
                break;
            case JsonValueKind.Array:
                Join(yaml, '[', value.EnumerateArray(), ']', item => Write(yaml, item));
                break;
            case JsonValueKind.String:
                yaml.Append(Text(value.GetString()!));
                break;
            default:
                yaml.Append(value.GetRawText());
                break;
        }
    }

    private static void Join<T>(StringBuilder yaml, char open, IEnumerable<T> items, char close, Action<T> write)
    {
        yaml.Append(open);
        var isFirst = true;
        foreach (var item in items)
        {
            if (!isFirst)
                yaml.Append(", ");
            write(item);
            isFirst = false;
        }

        yaml.Append(close);
    }

    // Matches integers without leading zeros, so that a value such as `007` stays a string.
    [GeneratedRegex(@"\A(0|-?[1-9][0-9]{0,17})\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Whole();
}
