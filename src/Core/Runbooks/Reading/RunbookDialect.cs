namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The syntax of runbooks and policy files: YAML with the core schema and no tags, or strict JSON (RFC 8259).</summary>
internal static class RunbookDialect
{
    /// <summary>Returns the root node, or null after recording at least one problem.</summary>
    public static RawNode? ReadYaml(string text, ProblemList problems)
    {
        try
        {
            var root = YamlTree.Read(text, new(TreeLimits.Depth, TreeLimits.Nodes, ResolveScalar) { Problems = problems });
            if (root is null)
                problems.Add(Mark.Start, "", "The document is empty.");
            return root;
        }
        catch (TreeException error)
        {
            problems.Add(error.Mark, "", DescribeYamlError(error));
            return null;
        }
    }

    /// <summary>Returns the root node, or null after recording at least one problem.</summary>
    public static RawNode? ReadJson(string text, ProblemList problems)
    {
        var options = new JsonTreeOptions(new JsonReaderOptions { MaxDepth = TreeLimits.Depth + 1 })
        {
            MaxNodes = TreeLimits.Nodes,
            OnDuplicateKey = problems.AddDuplicate,
        };
        try
        {
            return JsonTree.Read(text, options);
        }
        catch (TreeException error)
        {
            var (mark, message) = error.Error switch
            {
                TreeError.TooManyNodes => (error.Mark, $"The document has more than {TreeLimits.Nodes} values."),
                TreeError.UnpairedSurrogate => (Mark.Start, "Not valid JSON: a string contains an unpaired surrogate."),
                _ => (error.Mark, "Not valid JSON: " + error.Detail),
            };
            problems.Add(mark, "", message);
            return null;
        }
    }

    private static string DescribeYamlError(TreeException error) => error.Error switch
    {
        TreeError.Syntax => error.Detail,
        TreeError.MultipleDocuments => "Only one document is allowed in a file.",
        TreeError.TooDeep => $"The document is nested deeper than {TreeLimits.Depth} levels.",
        TreeError.TooManyNodes => $"The document has more than {TreeLimits.Nodes} values after aliases are expanded.",
        TreeError.NonScalarKey => "A key must be plain text.",
        TreeError.UndefinedAlias => $"The alias *{error.Detail} does not refer to an earlier anchor.",
        TreeError.TagNotAllowed => $"Tags are not allowed: {error.Detail}",
        _ => "Unexpected content.",
    };

    private static RawScalar ResolveScalar(RawScalar scalar) =>
        scalar is { IsPlain: true, HasNonSpecificTag: false } ? scalar with { Scalar = GetPlainKind(scalar.Text) } : scalar;

    private static ScalarKind GetPlainKind(string text) => text switch
    {
        "" or "~" or "null" or "Null" or "NULL" => ScalarKind.Null,
        "true" or "True" or "TRUE" or "false" or "False" or "FALSE" => ScalarKind.Boolean,
        _ when long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) => ScalarKind.Integer,
        _ when IsNumber(text) => ScalarKind.Number,
        _ => ScalarKind.Text,
    };

    private static bool IsNumber(string text) =>
        text[0] is '-' or '+' or '.' or (>= '0' and <= '9')
        && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) && double.IsFinite(value);
}
