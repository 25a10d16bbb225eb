using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// The base class for connectors that send one request to a URL, with an optional JSON body, using the worker's own program as the client.
/// </summary>
public abstract class ServiceConnector : ClientConnector
{
    /// <inheritdoc/>
    internal override bool TakesLists => false;

    /// <summary>The index of the URL in the command's arguments.</summary>
    protected abstract int AddressAt { get; }

    /// <summary>The option that specifies a CA certificate file for verifying the server.</summary>
    public const string AuthorityOption = "--ca";

    /// <summary>The capability of a worker that supports the options in <see cref="NewOptions"/>.</summary>
    public const string OptionsCapability = "service-options";

    /// <summary>The command options that workers from the first release do not support.</summary>
    protected abstract ImmutableArray<string> NewOptions { get; }

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers => [new(Name), new(OptionsCapability)];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) =>
        step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Any(NewOptions.Contains) ? [Name, OptionsCapability] : [Name];

    /// <summary>The default <c>User-Agent</c> header. Some services reject requests that have none.</summary>
    public static string UserAgent { get; } = $"cavra-actors/{typeof(ServiceConnector).Assembly.GetName().Version!.ToString(3)}";

    /// <summary>
    /// Substitutes inputs into the command. Values are percent-encoded in the URL and escaped in the JSON body, so they cannot change the
    /// path or the body's structure.
    /// </summary>
    public override StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var inAddress = InAddress(inputs);
        var inJson = inputs.ToDictionary(
            i => i.Key,
            i => JsonEncodedText.Encode(i.Value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value,
            StringComparer.Ordinal
        );
        var words = command.Argv.Select(
            (word, i) =>
                InputSubstitution.Fill(
                    word,
                    i == AddressAt ? inAddress
                        : i > 0 && command.Argv[i - 1] == "--json" ? inJson
                        : inputs
                )
        );
        return command with { Argv = [.. words] };
    }

    /// <inheritdoc/>
    public override string? ValueProblem(StepCommand written, IReadOnlyDictionary<string, string> inputs) => written.Argv.Length > AddressAt
        ? AddressText.ValueProblem(written.Argv[AddressAt], InAddress(inputs), mayEnd: written.Argv[0] is "GET" or "HEAD")
        : null;

    private static Dictionary<string, string> InAddress(IReadOnlyDictionary<string, string> inputs) =>
        inputs.ToDictionary(i => i.Key, i => Uri.EscapeDataString(i.Value), StringComparer.Ordinal);
}
