using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for connectors that send one request to a URL, with an optional JSON body, using the worker's own program as the client.
/// </summary>
public abstract class UrlRequestConnector : RemoteClientConnector
{
    /// <inheritdoc/>
    internal override bool SupportsListInputs => false;

    /// <inheritdoc/>
    internal override string DescribeFinishedWork(string location) => $"the service{location} has finished the request";

    /// <summary>The index of the URL in the command's arguments.</summary>
    protected abstract int UrlArgumentIndex { get; }

    /// <summary>The option that specifies a CA certificate file for verifying the server.</summary>
    public const string CaFileOption = "--ca";

    /// <summary>The default <c>User-Agent</c> header. Some services reject requests that have none.</summary>
    public static string UserAgent { get; } = $"cavra-actors/{typeof(UrlRequestConnector).Assembly.GetName().Version!.ToString(3)}";

    /// <summary>
    /// Substitutes inputs into the command. Values are percent-encoded in the URL and escaped in the JSON body, so they cannot change the
    /// path or the body's structure.
    /// </summary>
    public override StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var urlValues = PercentEncodeValues(inputs);
        var jsonValues = inputs.ToDictionary(i => i.Key, i => EncodeJson(i.Value), StringComparer.Ordinal);
        var words = command.Argv.Select(
            (word, i) =>
                InputSubstitution.SubstituteInputs(
                    word,
                    i == UrlArgumentIndex ? urlValues
                        : i > 0 && command.Argv[i - 1] == "--json" ? jsonValues
                        : inputs
                )
        );
        return command with { Argv = [.. words] };
    }

    /// <inheritdoc/>
    public override string? ValidateInputValues(StepCommand template, IReadOnlyDictionary<string, string> inputs) =>
        template.Argv.Length > UrlArgumentIndex
            ? CommandUrlValidator.ValidatePathValues(
                template.Argv[UrlArgumentIndex], PercentEncodeValues(inputs), allowEmptyLastSegment: template.Argv[0] is "GET" or "HEAD")
            : null;

    /// <inheritdoc/>
    protected override string EncodeSecret(string[] arguments, int index, string value)
    {
        if (index == UrlArgumentIndex)
            return Uri.EscapeDataString(value);
        return index > 0 && arguments[index - 1] == "--json" ? EncodeJson(value) : value;
    }

    private static string EncodeJson(string value) => JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;

    private static Dictionary<string, string> PercentEncodeValues(IReadOnlyDictionary<string, string> inputs) => inputs.ToDictionary(
        i => i.Key, i => SecretPlaceholder.IsFor(i.Key, i.Value) ? i.Value : Uri.EscapeDataString(i.Value), StringComparer.Ordinal);
}
