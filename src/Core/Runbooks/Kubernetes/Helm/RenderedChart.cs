using System.Buffers.Text;
using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>The manifests that Helm has rendered, which show where a value ends up.</summary>
public sealed class RenderedChart
{
    private readonly string _secrets;
    private readonly string _others;

    /// <exception cref="FormatException">A Secret is too large or too deeply nested.</exception>
    public RenderedChart(string manifests, CancellationToken cancellationToken)
    {
        var documents = YamlDocumentSplitter.Split(manifests, cancellationToken).ToLookup(SecretTemplateIndex.DefinesSecret);
        var values = documents[true].SelectMany(document => KubeYamlReader.ReadMappings(document, cancellationToken)).SelectMany(ListSecretValues);
        _secrets = string.Join('\n', values.SelectMany(value => new[] { value.Text, Decode(value.Text) }));
        _others = string.Join('\n', documents[false]);
    }

    /// <summary>Returns null if the manifests do not have the value in a known form.</summary>
    public HelmValueUse? FindUse(HelmValue value)
    {
        var text = value.Text.Trim();
        string[] forms =
        [
            text, Uri.EscapeDataString(text), Convert.ToBase64String(Encoding.UTF8.GetBytes(value.Text)),
            JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text),
        ];
        var isInSecret = Array.Exists(forms, form => ContainsWord(_secrets, form));
        return (isInSecret, ContainsWord(_others, text)) switch
        {
            (true, false) => HelmValueUse.RenderedSecret,
            (true, true) => HelmValueUse.PossiblySecret,
            (false, true) => HelmValueUse.Other,
            _ => null,
        };
    }

    /// <summary>Lists the values of a Secret, or of a patch for one.</summary>
    internal static IEnumerable<HelmValue> ListSecretValues(RawMap secret) =>
        secret.Fields.Where(field => field.Name is "data" or "stringData").SelectMany(field => HelmValue.ListAll(field.Value));

    private static string Decode(string text) => Base64.IsValid(text) ? Encoding.UTF8.GetString(Convert.FromBase64String(text)) : "";

    private static bool ContainsWord(string text, string word)
    {
        if (word.Length == 0)
            return false;
        var end = 0;
        while (text.IndexOf(word, end, StringComparison.Ordinal) is var index and >= 0)
        {
            end = index + word.Length;
            if ((index == 0 || !char.IsAsciiLetterOrDigit(text[index - 1])) && (end == text.Length || !char.IsAsciiLetterOrDigit(text[end])))
                return true;
        }

        return false;
    }
}
