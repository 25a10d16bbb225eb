using System.Text.RegularExpressions;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>Collects the values that a worker masks: those of variables that are sensitive, ephemeral or named like a secret.</summary>
/// <param name="configuration">The texts of the root module's files.</param>
internal sealed class SecretVariableFinder(IEnumerable<string> configuration)
{
    /// <summary>Shorter values, such as a user name, also occur in the addresses of resources, which approvers must be able to read.</summary>
    private const int MinLength = 8;

    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.Multiline;

    // Ends at the brace or bracket that closes the first one.
    private const string Nested = """[{\[](?>"(\\.|[^"\\\n])*"|(?<open>[{\[])|(?<-open>[}\]])|[^{}\[\]])*?(?(open)(?!))[}\]]""";

    private readonly HashSet<string> _sensitiveNames = [.. configuration.Select(TerraformBackend.RemoveComments).SelectMany(ListSensitiveNames)];

    /// <summary>A value with several lines has one entry for each.</summary>
    internal SortedSet<string> Values { get; } = new(StringComparer.Ordinal);

    private static BoundedRegex VariableRegex => field ??= new($"""\bvariable"?[\s:]*("?(?<name>[\w-]+)"?\s*)?(?<body>{Nested})""", Options, 5000);

    private static BoundedRegex SensitiveRegex => field ??= new("""\b(sensitive|ephemeral)"?\s*[=:]\s*"?true""", Options, 5000);

    private static BoundedRegex StringRegex => field ??= new("""(?>"(?<text>(\\.|[^"\\\n])*)")(?<key>\s*[=:])?""", Options, 5000);

    private static BoundedRegex AssignmentRegex => field ??= new(
        $"""(?<![\w-])"?(?<name>[\w-]+)"?\s*[=:]\s*(?<value>"(\\.|[^"\\\n])*"|{Nested}|<<-?(?<end>\w+)\r?\n(?<lines>(?s:.*?))^\s*\k<end>\r?$)""",
        Options,
        5000);

    /// <summary>Adds the value of <c>-var</c> or of an environment variable.</summary>
    internal void AddValue(string name, string value)
    {
        if (value.TrimStart() is ['{' or '[', ..])
            AddExpression(name, value);
        else
            AddText(name, value);
    }

    /// <summary>Adds the assignments of a variable file, in HCL or JSON.</summary>
    internal void AddFile(string text)
    {
        foreach (Match assignment in AssignmentRegex.Matches(text))
        {
            var name = assignment.Groups["name"].Value;
            if (assignment.Groups["lines"].Success)
                AddText(name, assignment.Groups["lines"].Value);
            else
                AddExpression(name, assignment.Groups["value"].Value);
        }
    }

    private static IEnumerable<string> ListSensitiveNames(string text) => VariableRegex.Matches(text)
        .SelectMany(block => block.Groups["name"].Success ? [block] : AssignmentRegex.Matches(block.Groups["body"].Value).ToArray())
        .Where(variable => SensitiveRegex.IsMatch(variable.Value))
        .Select(variable => variable.Groups["name"].Value);

    private static string Unescape(string text) => string.Join('\\', text.Split(@"\\")
        .Select(part => part.Replace(@"\n", "\n", StringComparison.Ordinal).Replace("\\\"", "\"", StringComparison.Ordinal)));

    private void AddExpression(string name, string expression)
    {
        foreach (var literal in StringRegex.Matches(expression).Where(literal => !literal.Groups["key"].Success))
            AddText(name, Unescape(literal.Groups["text"].Value));
    }

    private void AddText(string name, string text)
    {
        var minLength = SecretFieldRules.IsSecret(name, text) ? Redactor.MinSecretLength : MinLength;
        if (_sensitiveNames.Contains(name) || SecretFieldRules.IsSecret(name, text))
            Values.UnionWith(text.Split('\n', StringSplitOptions.TrimEntries).Where(line => line.Length >= minLength));
    }
}
