using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Runbooks.Inputs.Secrets;

namespace Cavra.Actors.Cli.Runs;

/// <summary>The options that set a runbook's secret inputs without putting the values on the command line.</summary>
internal static class SecretInputOptions
{
    internal const string TypedName = "--secret";
    internal const string FileName = "--secret-file";

    /// <summary>The largest <c>max_length</c> of an input.</summary>
    private const int MaxValueBytes = 32 * 1024;

    internal static void AddTo(Command command)
    {
        command.Add(new Option<string[]>(TypedName) { Description = "Ask without echo for the value of a secret input", HelpName = "NAME" });
        command.Add(new Option<string[]>(FileName)
        {
            Description = "Read the value of a secret input from a file, or from standard input for -",
            HelpName = "NAME=FILE",
        });
    }

    /// <summary>Returns the inputs together with the values of both options.</summary>
    internal static async Task<IReadOnlyDictionary<string, ApiValue>> AddValuesAsync(
        ApiCommandContext call, string? runbook, IEnumerable<KeyValuePair<string, ApiValue>> inputs)
    {
        var values = new OrderedDictionary<string, ApiValue>(inputs, StringComparer.Ordinal);
        var typed = call.Parsed.GetValue<string[]>(TypedName) ?? [];
        var files = SecretValueReader.ParseFileOptions(call.Parsed.GetValue<string[]>(FileName) ?? []);
        if (typed.Length + files.Count == 0)
            return values;
        if (string.IsNullOrEmpty(runbook))
            throw CreateError($"name the runbook to use {TypedName} or {FileName}.");

        // Any other input would show the value. A wrong name may be the value itself, so the message does not repeat it.
        var secrets = await ListSecretInputsAsync(call, runbook);
        if (!typed.Concat(files.Select(file => file.Name)).All(secrets.Contains))
        {
            throw CreateError($"{TypedName} and {FileName} take the name of a secret input. {runbook} has "
                + $"{(secrets.Count == 0 ? "none" : string.Join(", ", secrets))}. To declare one, add `secret: true` to the input.");
        }

        foreach (var (name, path) in files)
            Add(name, await SecretValueReader.ReadFileAsync(call, path, MaxValueBytes));
        foreach (var name in typed)
            Add(name, await SecretValueReader.AskAsync(call, name));
        return values;

        void Add(string name, string value)
        {
            if (!values.TryAdd(name, RequireValue(name, value)))
                throw CreateError($"input '{name}' is specified more than once.");
        }
    }

    internal static string RequireValue(string name, string value) => value.Length > 0 ? value : throw CreateError($"the secret {name} is empty.");

    internal static async Task<List<string>> ListSecretInputsAsync(ApiCommandContext call, string runbook)
    {
        var saved = await call.Client.Runbooks[runbook].GetAsync(call.CancellationToken);
        return [.. SecretInputDetector.ListSealedInputs([.. saved.Runbook["inputs"].Items.Select(ReadDeclaration)])];
    }

    private static Actors.Runbooks.InputDeclaration ReadDeclaration(ApiValue input) => new()
    {
        Name = input["name"].Text,
        Type = Wire.WireNames<Actors.Runbooks.InputType>.TryParse(input["type"].Text, out var type) ? type : default,
        Enum = [.. input["enum"].Items.Select(item => item.Text)],
        IsSecret = input["secret"].Exists ? input["secret"].Json.GetBoolean() : null,
    };

    private static CliFailureException CreateError(string message) => new(message, ExitCodes.Usage);
}
