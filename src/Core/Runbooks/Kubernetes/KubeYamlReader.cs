using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Reads manifests and values files, within limits that are far above what custom resource definitions need.</summary>
public static class KubeYamlReader
{
    public const int MaxDepth = 256;
    private const int MaxNodes = 1_000_000;

    private static readonly YamlTreeOptions Options = new(MaxDepth, MaxNodes, scalar => scalar) { AllowTags = true };

    /// <summary>Returns the root of the only document, or null if there is none.</summary>
    /// <exception cref="FormatException">The text is invalid or beyond a limit.</exception>
    internal static RawNode? Read(string text)
    {
        try
        {
            return YamlTreeReader.Parse(text, Options);
        }
        catch (TreeReadException error)
        {
            throw Convert(error);
        }
    }

    /// <summary>Returns the documents that are valid mappings. kubectl or Helm reports the others.</summary>
    /// <exception cref="FormatException">The text is beyond a limit.</exception>
    internal static List<RawMap> ReadMappings(string text, CancellationToken cancellationToken)
    {
        var mappings = new List<RawMap>();
        var documents = YamlDocumentSplitter.Split(text, cancellationToken);
        foreach (var document in documents)
        {
            try
            {
                // The documents share the limit, so that aliases cannot multiply it.
                var share = (int)((long)MaxNodes * (document.Length + 1) / (text.Length + documents.Count));
                var options = Options with { MaxNodes = share + 1, Problems = new(), CancellationToken = cancellationToken };
                if (YamlTreeReader.Parse(document, options) is RawMap map)
                    mappings.Add(map);
            }
            catch (TreeReadException error) when (error.Error is TreeReadError.TooDeep or TreeReadError.TooManyNodes or TreeReadError.TooLarge)
            {
                throw Convert(error);
            }
            catch (TreeReadException)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return mappings;
    }

    private static FormatException Convert(TreeReadException error)
    {
        var problem = error.Error switch
        {
            TreeReadError.TooDeep => $"the YAML is nested deeper than {MaxDepth} levels",
            TreeReadError.TooManyNodes or TreeReadError.TooLarge => "the YAML is too large after its aliases are expanded",
            TreeReadError.MultipleDocuments => "the text must be one object",
            TreeReadError.NonScalarKey => "a key must be text",
            TreeReadError.DuplicateKey => $"duplicate key {error.Detail}",
            TreeReadError.UndefinedAlias => $"the alias *{error.Detail} has no anchor",
            TreeReadError.Syntax => error.Detail,
            _ => "unexpected content",
        };
        return new($"line {error.Mark.Line}: {problem}", error);
    }
}
