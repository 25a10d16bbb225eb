using System.Text.Encodings.Web;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Values for a playbook as YAML in which every text is marked as one: Ansible would otherwise run what stands between braces in it.
/// </summary>
internal static partial class PlaybookVariables
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>A text.</summary>
    public static string Text(string text) => "!unsafe " + Quoted(text);

    /// <summary>A label as the variable that it was in an inventory: a text <c>false</c> would count as true.</summary>
    public static string Label(string text) => text is "true" or "false" || Whole().IsMatch(text) ? text : Text(text);

    /// <summary>A name, or a text that Ansible is to read as a template.</summary>
    public static string Quoted(string text) => JsonSerializer.Serialize(text, Readable);

    /// <summary>A file for <c>--extra-vars</c> that has <c>NAME=TEXT</c> or an object of JSON.</summary>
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
    /// The same where each host has a value of its own. Variables that are given win over all others and are the same for all hosts: so each is a
    /// template that looks its host up.
    /// </summary>
    /// <param name="place">Its place among the variables of the command.</param>
    /// <param name="variables">For each host the variable as it is there.</param>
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

    /// <summary>What a variable sets, and whether that is a text: Ansible would take one such as <c>True</c> for more.</summary>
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

    // 007 is a name.
    [GeneratedRegex(@"\A(0|-?[1-9][0-9]{0,17})\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Whole();
}
