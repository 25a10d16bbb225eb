using YamlDotNet.Core;
using YamlDotNet.Core.Tokens;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Splits manifests into their documents, so that an invalid document cannot hide the Secrets after it.</summary>
public static class YamlDocumentSplitter
{
    private const string Marker = "\n---";

    /// <summary>Returns the text between the document markers. A part can be empty.</summary>
    public static List<string> Split(string text, CancellationToken cancellationToken)
    {
        var documents = new List<string>();
        var start = 0;
        var depth = 0;
        var scanner = new Scanner(new StringReader(text), skipComments: true);
        // The scanner's time grows with the square of the depth.
        while (depth <= KubeYamlReader.MaxDepth && ReadToken(scanner) is { } token && !SkipsMarker(token, text))
        {
            cancellationToken.ThrowIfCancellationRequested();
            switch (token)
            {
                case FlowMappingStart or FlowSequenceStart:
                    depth++;
                    break;
                case FlowMappingEnd or FlowSequenceEnd:
                    depth = Math.Max(0, depth - 1);
                    break;
                case DocumentStart or DocumentEnd:
                    documents.Add(text[start..(int)token.Start.Index]);
                    start = (int)token.Start.Index + "---".Length;
                    break;
                case StreamEnd:
                    return [.. documents, text[start..]];
            }
        }

        // The scanner cannot continue after an error, which is normal in a template. Helm splits at these lines without parsing.
        return [.. documents, .. text[start..].Split(Marker)];
    }

    /// <summary>The scanner reads past a marker in a document that is a single block of text, and takes a NUL character for the end.</summary>
    private static bool SkipsMarker(Token token, string text)
    {
        var start = Math.Min((int)token.Start.Index, text.Length);
        var end = token is StreamEnd ? text.Length : Math.Clamp((int)token.End.Index, start, text.Length);
        return text.AsSpan(start..end).Contains(Marker, StringComparison.Ordinal);
    }

    /// <summary>Returns null at a syntax error.</summary>
    private static Token? ReadToken(Scanner scanner)
    {
        try
        {
            return scanner.MoveNext() && scanner.Current is not Error ? scanner.Current : null;
        }
        catch (Exception error)
            when (error is YamlException or ArgumentException or InvalidOperationException or OverflowException or FormatException)
        {
            return null;
        }
    }
}
