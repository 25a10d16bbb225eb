using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Reading;
using YamlDotNet.Core;

namespace Cavra.Actors.Importers;

/// <summary>The syntax of files from Ansible, AWX and Rundeck: YAML with tags, which mark secrets, or JSON.</summary>
internal static class ImportDialect
{
    private const int MaxDepth = 50;
    private const int MaxYamlNodes = 200_000;
    private const int MaxEmbeddedGrowth = 20;

    private static readonly YamlTreeOptions YamlOptions = new(MaxDepth, MaxYamlNodes, ResolveScalar) { AllowTags = true };

    // JSON has no aliases, so the file size limits the number of nodes. An AWX export can have hundreds of thousands.
    private static readonly JsonTreeOptions JsonOptions = new(new JsonReaderOptions { MaxDepth = MaxDepth });

    /// <summary>Returns whether the text starts like a JSON object. YAML files rarely start with a brace and a quoted key.</summary>
    internal static bool IsJson(string text) =>
        text.AsSpan().TrimStart() is ['{', .. var rest] && rest.TrimStart() is ['"' or '}', ..];

    /// <summary>Returns the root node, or null if the text contains no document.</summary>
    /// <exception cref="ImportException">The document is invalid or exceeds a limit.</exception>
    internal static RawNode? Read(string text) => Read(text, YamlOptions);

    /// <summary>Reads a document that is a string in another one. There can be thousands, so each gets limits in proportion to its length.</summary>
    /// <exception cref="ImportException">The document is invalid or exceeds a limit.</exception>
    internal static RawNode? ReadEmbedded(string text)
    {
        var size = MaxEmbeddedGrowth * text.Length;
        return Read(text, YamlOptions with { MaxNodes = Math.Min(MaxYamlNodes, size), MaxRepeatedLength = size });
    }

    private static RawNode? Read(string text, YamlTreeOptions options)
    {
        var isJson = IsJson(text);
        try
        {
            return isJson ? JsonTreeReader.Parse(text, JsonOptions) : YamlTreeReader.Parse(text, options);
        }
        catch (TreeReadException error) when (isJson)
        {
            // Report only the line. The parser's message quotes the file, which can contain secrets.
            throw new ImportException(ImportException.Malformed, error.Mark.Line, "the JSON is invalid, truncated or nested too deeply");
        }
        catch (TreeReadException error)
        {
            throw error.InnerException is null ? ConvertStructureError(error) : ConvertSyntaxError(text, error.InnerException);
        }
    }

    private static ImportException ConvertStructureError(TreeReadException error)
    {
        var isTooLarge = error.Error is TreeReadError.TooDeep or TreeReadError.TooManyNodes or TreeReadError.TooLarge;
        var code = isTooLarge ? ImportException.TooLarge : ImportException.Malformed;
        return new ImportException(code, error.Mark.Line, error.Error switch
        {
            TreeReadError.MultipleDocuments => "only one YAML document is allowed; move the second document to its own file",
            TreeReadError.TooDeep => $"nested deeper than {MaxDepth} levels",
            TreeReadError.TooManyNodes => $"more than {MaxYamlNodes} values after aliases are expanded",
            TreeReadError.TooLarge => "too large after aliases are expanded",
            TreeReadError.NonScalarKey => "a key must be plain text",
            TreeReadError.DuplicateKey => $"duplicate field {error.Detail}",
            TreeReadError.UndefinedAlias => $"the alias *{error.Detail} refers to an undefined anchor",
            _ => "invalid YAML: Unexpected content.",
        });
    }

    private static ImportException ConvertSyntaxError(string text, Exception cause)
    {
        // Prefer the runbook loader's message, which explains how to fix the error.
        if (Encoding.UTF8.GetByteCount(text) <= RunbookLoader.MaxBytes && RunbookLoader.ValidateStandalone(text) is [{ Path: "" } problem])
            return new ImportException(ImportException.Malformed, problem.Line, $"invalid YAML: {problem.Message}");
        var line = cause is YamlException yamlError ? (int)yamlError.Start.Line : 0;
        return new ImportException(ImportException.Malformed, line, $"invalid YAML: {cause.Message}");
    }

    private static RawScalar ResolveScalar(RawScalar scalar) =>
        scalar is { IsPlain: true, Text: "" or "~" or "null" } ? scalar with { Scalar = ScalarKind.Null, Text = "" } : scalar;
}
