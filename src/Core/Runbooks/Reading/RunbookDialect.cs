namespace Cavra.Actors.Runbooks.Reading;

/// <summary>The syntax of runbooks and policy files: YAML with the core schema and no tags, or strict JSON (RFC 8259).</summary>
internal static class RunbookDialect
{
    /// <summary>Returns the root node, or null after recording at least one problem.</summary>
    public static RawNode? ReadYaml(string text, RunbookProblemCollector problems)
    {
        try
        {
            var root = YamlTreeReader.Parse(
                text, new(RunbookDocumentLimits.MaxNestingDepth, RunbookDocumentLimits.MaxNodes, ResolveScalar) { Problems = problems });
            if (root is null)
                problems.Add(SourcePosition.Start, "", "The document is empty.");
            return root;
        }
        catch (TreeReadException error)
        {
            problems.Add(error.Mark, "", DescribeYamlError(error));
            return null;
        }
    }

    /// <summary>Returns the root node, or null after recording at least one problem.</summary>
    public static RawNode? ReadJson(string text, RunbookProblemCollector problems)
    {
        var options = new JsonTreeOptions(new JsonReaderOptions { MaxDepth = RunbookDocumentLimits.MaxNestingDepth + 1 })
        {
            MaxNodes = RunbookDocumentLimits.MaxNodes,
            OnDuplicateKey = problems.AddDuplicate,
        };
        try
        {
            return JsonTreeReader.Parse(text, options);
        }
        catch (TreeReadException error)
        {
            var (position, message) = error.Error switch
            {
                TreeReadError.TooManyNodes => (error.Mark, $"The document has more than {RunbookDocumentLimits.MaxNodes} values."),
                TreeReadError.UnpairedSurrogate => (SourcePosition.Start, "Not valid JSON: a string contains an unpaired surrogate."),
                _ => (error.Mark, "Not valid JSON: " + error.Detail),
            };
            problems.Add(position, "", message);
            return null;
        }
    }

    private static string DescribeYamlError(TreeReadException error) => error.Error switch
    {
        TreeReadError.Syntax => error.Detail,
        TreeReadError.MultipleDocuments => "Only one document is allowed in a file.",
        TreeReadError.TooDeep => $"The document is nested deeper than {RunbookDocumentLimits.MaxNestingDepth} levels.",
        TreeReadError.TooManyNodes => $"The document has more than {RunbookDocumentLimits.MaxNodes} values after aliases are expanded.",
        TreeReadError.TooLarge => "The document is too large after aliases are expanded.",
        TreeReadError.NonScalarKey => "A key must be plain text.",
        TreeReadError.UndefinedAlias => $"The alias *{error.Detail} does not refer to an earlier anchor.",
        TreeReadError.TagNotAllowed => $"YAML tags are not allowed: {error.Detail}",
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
