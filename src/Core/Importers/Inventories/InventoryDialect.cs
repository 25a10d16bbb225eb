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
            OnDuplicateKey = field => throw new TreeException(TreeError.DuplicateKey, field.Mark, field.Name),
        };

    /// <exception cref="HostFileException">The document is empty, is invalid or exceeds a limit.</exception>
    public static RawNode ReadYaml(string text)
    {
        try
        {
            return YamlTree.Read(text, YamlOptions) ?? throw new HostFileException(0, "The file lists no hosts.");
        }
        catch (TreeException error)
        {
            throw new HostFileException(error.Error == TreeError.MultipleDocuments ? 0 : error.Mark.Line, DescribeYamlError(error));
        }
    }

    /// <exception cref="HostFileException">The document is invalid or exceeds a limit.</exception>
    public static RawNode ReadJson(string text)
    {
        try
        {
            return JsonTree.Read(text, JsonOptions);
        }
        catch (TreeException error)
        {
            throw new HostFileException(error.Mark.Line, "Not valid JSON: " + error.Error switch
            {
                TreeError.UnpairedSurrogate => "a string contains an unpaired surrogate.",
                TreeError.DuplicateKey => $"Duplicate property '{HostSelector.Shown(error.Detail)}' encountered during deserialization.",
                _ => error.Detail,
            });
        }
    }

    private static string DescribeYamlError(TreeException error) => error.Error switch
    {
        TreeError.Syntax => error.Detail,
        TreeError.MultipleDocuments => "Only one YAML document is allowed in a file.",
        TreeError.TooDeep => $"The YAML is nested deeper than {MaxDepth} levels.",
        TreeError.TooManyNodes => $"The file has more than {MaxNodes} values after aliases are expanded.",
        TreeError.NonScalarKey => "A key must be plain text.",
        TreeError.DuplicateKey => $"Duplicate key '{HostSelector.Shown(error.Detail)}'.",
        TreeError.UndefinedAlias => $"The alias *{HostSelector.Shown(error.Detail)} refers to an undefined anchor.",
        _ => "Unexpected content.",
    };

    private static RawNode ResolveScalar(RawScalar scalar) => scalar switch
    {
        // A tagged value, such as a !vault secret, must not become a label. Inventory readers skip lists.
        { Tag.Length: > 0 } => new RawList(scalar.Mark, []),
        { IsPlain: false } => scalar,
        // A colon before a non-breaking space is not a separator, so the key and its value were parsed as one scalar.
        _ when scalar.Text.Contains(":\u00A0", StringComparison.Ordinal) => throw new HostFileException(scalar.Line, YamlProblem.NonBreakingSpace),
        { Text: "" or "~" or "null" } => scalar with { Scalar = ScalarKind.Null, Text = "" },
        _ when AnsibleFlag.IsOne(scalar.Text) => scalar with { Scalar = ScalarKind.Boolean },
        _ => scalar,
    };
}
