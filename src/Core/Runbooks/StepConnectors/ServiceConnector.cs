using System.Text.Encodings.Web;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Sends one request to a service, from a program of the worker's own. The command has an address and may have JSON.</summary>
public abstract class ServiceConnector : ClientConnector
{
    /// <inheritdoc/>
    internal override bool TakesLists => false;

    /// <summary>Which word of the command is the address.</summary>
    protected abstract int AddressAt { get; }

    /// <summary>The option that names the certificates of the service's own authority.</summary>
    public const string AuthorityOption = "--ca";

    /// <summary>Capability of a worker that knows the options of <see cref="NewOptions"/>.</summary>
    public const string OptionsCapability = "service-options";

    /// <summary>Options of the command that workers of the first release do not know.</summary>
    protected abstract ImmutableArray<string> NewOptions { get; }

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers => [new(Name), new(OptionsCapability)];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) =>
        step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Any(NewOptions.Contains) ? [Name, OptionsCapability] : [Name];

    /// <summary>Sent with each request that names no other: some services refuse those without.</summary>
    public static string UserAgent { get; } = $"cavra-actors/{typeof(ServiceConnector).Assembly.GetName().Version!.ToString(3)}";

    /// <summary>
    /// Inputs are percent-encoded in the address and escaped in the JSON text: they change neither the path nor the shape of the body.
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
