using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>The syntax of inventories: large YAML files with Ansible's Booleans and tags, or JSON with comments.</summary>
internal static class InventoryDialect
{
    private const int MaxDepth = 32, MaxNodes = 2_000_000;

    private static readonly YamlTreeOptions YamlOptions = new(MaxDepth, MaxNodes, ResolveScalar) { AllowTags = true };

    // Comments and trailing commas are allowed, because people edit these files by hand.
    private static readonly JsonTreeOptions JsonOptions =
        new(new JsonReaderOptions { MaxDepth = MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip })
        {
            OmitPositions = true,
            OnDuplicateKey = field => throw new TreeReadException(TreeReadError.DuplicateKey, field.Mark, field.Name),
        };

    /// <summary>Reads a file of variables as Ansible does: as JSON if that is valid, and otherwise as YAML.</summary>
    /// <exception cref="HostFileException">The document is invalid or exceeds a limit.</exception>
    public static RawNode? ReadJsonOrYaml(string text)
    {
        try
        {
            return JsonTreeReader.Parse(text, JsonOptions);
        }
        catch (TreeReadException)
        {
            return ReadYaml(text);
        }
    }

    /// <summary>Returns null if the text has no document.</summary>
    /// <exception cref="HostFileException">The document is invalid or exceeds a limit.</exception>
    public static RawNode? ReadYaml(string text)
    {
        try
        {
            return YamlTreeReader.Parse(text, YamlOptions);
        }
        catch (TreeReadException error)
        {
            throw new HostFileException(error.Error == TreeReadError.MultipleDocuments ? 0 : error.Mark.Line, DescribeYamlError(error));
        }
    }

    /// <exception cref="HostFileException">The document is invalid or exceeds a limit.</exception>
    public static RawNode ReadJson(string text)
    {
        try
        {
            return JsonTreeReader.Parse(text, JsonOptions);
        }
        catch (TreeReadException error)
        {
            throw new HostFileException(error.Mark.Line, "Not valid JSON: " + error.Error switch
            {
                TreeReadError.UnpairedSurrogate => "a string contains an unpaired surrogate.",
                TreeReadError.DuplicateKey =>
                    $"The property '{HostSelector.SanitizeForMessage(error.Detail)}' appears more than once.",
                _ => error.Detail,
            });
        }
    }

    private static string DescribeYamlError(TreeReadException error) => error.Error switch
    {
        TreeReadError.Syntax => error.Detail,
        TreeReadError.MultipleDocuments => "Only one YAML document is allowed in a file.",
        TreeReadError.TooDeep => $"The YAML is nested deeper than {MaxDepth} levels.",
        TreeReadError.TooManyNodes => $"The file has more than {MaxNodes} values after aliases are expanded.",
        TreeReadError.TooLarge => "The file is too large after aliases are expanded.",
        TreeReadError.NonScalarKey => "A key must be plain text.",
        TreeReadError.DuplicateKey => $"Duplicate key '{HostSelector.SanitizeForMessage(error.Detail)}'.",
        TreeReadError.UndefinedAlias => $"The alias *{HostSelector.SanitizeForMessage(error.Detail)} refers to an undefined anchor.",
        _ => "Unexpected content.",
    };

    private static RawNode ResolveScalar(RawScalar scalar) => scalar switch
    {
        { Tag: "!unsafe" or "tag:yaml.org,2002:str" or "tag:yaml.org,2002:int" } => scalar,
        // Another tagged value, such as a !vault secret, must not become a label. Inventory readers skip lists.
        { Tag.Length: > 0 } => new RawList(scalar.Mark, []),
        { IsPlain: false } => scalar,
        // A colon before a non-breaking space is not a separator, so the key and its value were parsed as one scalar.
        _ when scalar.Text.Contains(":\u00A0", StringComparison.Ordinal) =>
            throw new HostFileException(scalar.Line, YamlErrorFormatter.NonBreakingSpaceMessage),
        { Text: "" or "~" or "null" } => scalar with { Scalar = ScalarKind.Null, Text = "" },
        _ when AnsibleBoolean.IsBoolean(scalar.Text) => scalar with { Scalar = ScalarKind.Boolean },
        _ => scalar,
    };
}
