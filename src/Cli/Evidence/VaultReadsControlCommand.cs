using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Implements <c>cavra evidence control vault-reads</c>, which compares Vault's audit log with an evidence archive.</summary>
internal static class VaultReadsControlCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("ARCHIVE") { Description = "Evidence file to check, created by `cavra evidence archive`" };
        var logs = new Argument<string[]>("LOG")
        {
            Description = "Vault audit log files (plain text or gzip), or directories that contain them",
            Arity = ArgumentArity.OneOrMore,
        };
        var paths = new Option<string[]>("--path")
        {
            Description = "Check only secrets whose Vault API path starts with this prefix, such as secret/data/cavra/ or database/creds/ (repeatable)",
            HelpName = "PREFIX",
        };
        var (proof, output, trust) = (EvidenceControlCommand.CreateProofOption(), new OutputOptions(),
            new OfflineEvidenceVerifier(context));
        var command = new Command(
            "vault-reads",
            "Check that Vault secrets were read only by Cavra runs") { file, logs, paths, proof };
        output.AddToCommand(command);
        foreach (var option in trust.Options) command.Add(option);
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(parsed =>
        {
            var prefixes = (parsed.GetValue(paths) ?? []).Select(path => path.TrimStart('/')).ToList();
            if (prefixes.Find(prefix => prefix.Contains('*', StringComparison.Ordinal)) is { } pattern)
                throw new CliFailureException($"--path '{pattern}' must be a path prefix without wildcards. Remove the *.", ExitCodes.Usage);
            var control = new VaultReadsControl(prefixes, consumer => AuditLogFileReader.ReadAll(context, parsed.GetValue(logs)!, consumer));
            var result = trust.VerifyFile(parsed, parsed.GetValue(file)!, new(control.ProcessSession));
            return EvidenceControlCommand.ReportControlResult(
                output.CreatePrinter(context, parsed), control, result, parsed.GetValue(proof));
        });
        return command;
    }
}
