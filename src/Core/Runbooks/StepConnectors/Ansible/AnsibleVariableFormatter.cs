using System.Text.Encodings.Web;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs.Secrets;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Formats playbook variables as YAML with every string tagged <c>!unsafe</c>. Otherwise Ansible would evaluate Jinja expressions in the
/// values.
/// </summary>
internal static partial class AnsibleVariableFormatter
{
    private static readonly JsonSerializerOptions RelaxedJsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Formats a string with the <c>!unsafe</c> tag, so that Ansible does not evaluate it as a template.</summary>
    public static string FormatLiteralString(string text) => "!unsafe " + QuoteString(text);

    /// <summary>
    /// Formats a label value with its original inventory type. Booleans and integers are unquoted, because Ansible would treat the string
    /// <c>false</c> as true.
    /// </summary>
    public static string FormatLabelValue(string text) =>
        text is "true" or "false" || IntegerRegex().IsMatch(text) ? text : FormatLiteralString(text);

    /// <summary>
    /// Quotes a string without the <c>!unsafe</c> tag. Use it for names, and for strings that Ansible should evaluate as templates.
    /// </summary>
    public static string QuoteString(string text) => JsonSerializer.Serialize(text, RelaxedJsonOptions);

    /// <summary>Builds the content of an <c>--extra-vars</c> file from <c>NAME=TEXT</c> or a JSON object.</summary>
    public static string BuildExtraVarsFile(string variable)
    {
        if (variable[0] != '{' && variable.Split('=', 2) is [var name, var text])
            return $"{{{QuoteString(name)}: {FormatVariableText(text)}}}\n";
        using var document = JsonDocument.Parse(variable);
        var yaml = new StringBuilder();
        AppendJsonAsYaml(yaml, document.RootElement);
        return yaml.Append('\n').ToString();
    }

    /// <summary>
    /// Builds an <c>--extra-vars</c> file in which each host has its own value. Extra variables override all others and are global, so each
    /// is written as a template that looks up the current host.
    /// </summary>
    /// <param name="variableIndex">The variable's index among the command's variables.</param>
    /// <param name="variables">The variable's value for each host.</param>
    public static string BuildPerHostExtraVarsFile(int variableIndex, IReadOnlyList<(string Host, string Variable)> variables)
    {
        if (variables.DistinctBy(v => v.Variable).Count() == 1)
            return BuildExtraVarsFile(variables[0].Variable);
        var lookupName = string.Create(CultureInfo.InvariantCulture, $"cavra_of_hosts_{variableIndex}");
        var yaml = new StringBuilder($"{{{lookupName}: ");
        AppendCollection(
            yaml, '{', variables, '}', v => yaml.Append(QuoteString(v.Host)).Append(": ").Append(BuildExtraVarsFile(v.Variable).TrimEnd('\n')));
        foreach (var (name, isText) in variables.SelectMany(v => GetAssignedNames(v.Variable)).DistinctBy(n => n.Name))
            yaml.Append(", ").Append(QuoteString(name)).Append(": ")
                .Append(QuoteString($"{{{{ {lookupName}[inventory_hostname][{QuoteString(name)}]{(isText ? " | string" : "")} }}}}"));
        return yaml.Append("}\n").ToString();
    }

    /// <summary>
    /// Returns the names that a variable argument sets, and whether each value is a string. Ansible would otherwise convert a string such
    /// as <c>True</c> to another type.
    /// </summary>
    private static List<(string Name, bool IsText)> GetAssignedNames(string variable)
    {
        if (variable[0] != '{')
            return [(variable[..variable.IndexOf('=', StringComparison.Ordinal)], true)];
        using var document = JsonDocument.Parse(variable);
        return [.. document.RootElement.EnumerateObject().Select(field => (field.Name, field.Value.ValueKind == JsonValueKind.String))];
    }

    public static string? ValidateJson(string text)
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

    /// <summary>A secret input is looked up in the environment. The text around it is encoded, so that it cannot become an expression.</summary>
    private static string FormatVariableText(string text)
    {
        if (!SecretPlaceholder.IsInText(text))
            return FormatLiteralString(text);
        var pieces = SecretPlaceholder.ConvertPieces(
            text, literal => $"'{Convert.ToBase64String(Encoding.UTF8.GetBytes(literal))}' | b64decode", variable => $"lookup('env', '{variable}')");
        return QuoteString($"{{{{ [{string.Join(", ", pieces)}] | join | string }}}}");
    }

    private static void AppendJsonAsYaml(StringBuilder yaml, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                AppendCollection(yaml, '{', value.EnumerateObject(), '}', field =>
                {
                    yaml.Append(QuoteString(field.Name)).Append(": ");
                    AppendJsonAsYaml(yaml, field.Value);
                });
                break;
            case JsonValueKind.Array:
                AppendCollection(yaml, '[', value.EnumerateArray(), ']', item => AppendJsonAsYaml(yaml, item));
                break;
            case JsonValueKind.String:
                yaml.Append(FormatVariableText(value.GetString()!));
                break;
            default:
                yaml.Append(value.GetRawText());
                break;
        }
    }

    private static void AppendCollection<T>(StringBuilder yaml, char open, IEnumerable<T> items, char close, Action<T> writeItem)
    {
        yaml.Append(open);
        var isFirst = true;
        foreach (var item in items)
        {
            if (!isFirst)
                yaml.Append(", ");
            writeItem(item);
            isFirst = false;
        }

        yaml.Append(close);
    }

    // Matches integers without leading zeros, so that a value such as `007` stays a string.
    [GeneratedRegex(@"\A(0|-?[1-9][0-9]{0,17})\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex IntegerRegex();
}
