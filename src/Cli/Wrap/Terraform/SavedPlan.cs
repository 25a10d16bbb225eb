using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks.Clouds.Terraform;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>
/// The file of <c>plan -out</c>. The real plan file contains the state, and stays on the worker. This one has what the plan was made from,
/// and the digest by which a worker recognizes the same plan.
/// </summary>
internal sealed record SavedPlan(string Cloud, TerraformCommand Command, byte[] Archive)
{
    private const string Header = "Cavra saved plan 1\n";
    private const int DigestLength = 64;

    internal string Digest { get; init; } = "";

    /// <summary>The plan's output.</summary>
    internal string Text { get; init; } = "";

    internal static bool IsSavedPlan(ReadOnlySpan<byte> content) => content.StartsWith(Encoding.ASCII.GetBytes(Header));

    internal static SavedPlan Read(string path)
    {
        if (!File.Exists(path))
            throw new ProgramFailureException($"the plan file {path} does not exist");
        var content = File.ReadAllBytes(path);
        if (!IsSavedPlan(content))
            throw new CliFailureException($"{path} was not planned under `cavra wrap`, so nothing was sent. Plan again.");

        var file = JsonSerializer.Deserialize(content.AsSpan(Header.Length), TerraformJsonContext.Default.SavedPlanFile)!;
        return new(file.Cloud, TerraformCommand.Parse(file.Command)!, file.Archive) { Digest = file.Digest, Text = file.Text };
    }

    internal SavedPlan WithOutput(string output)
    {
        var line = output.LastIndexOf(TerraformOptions.DigestPrefix, StringComparison.Ordinal);
        var digest = line < 0 ? "" : string.Concat(output[(line + TerraformOptions.DigestPrefix.Length)..].TakeWhile(char.IsAsciiHexDigitLower));
        if (digest.Length != DigestLength)
            throw new CliFailureException("the plan's output is incomplete, so no plan file was written.");
        return this with { Digest = digest, Text = output.Remove(line, TerraformOptions.DigestPrefix.Length + DigestLength) };
    }

    internal void Write(string path)
    {
        var file = new SavedPlanFile(Cloud, [.. Command.ToWords()], Digest, Text, Archive);
        PrivateFile.WriteAtomically(path, Header + JsonSerializer.Serialize(file, TerraformJsonContext.Default.SavedPlanFile));
    }
}
