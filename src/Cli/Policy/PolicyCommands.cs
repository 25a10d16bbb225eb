using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Policy.Cases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Policy;

/// <summary>
/// Implements <c>cavra policy</c>, which tests a policy before it takes effect and changes it with a second admin's approval (see
/// docs/reference/policy.md).
/// </summary>
internal static class PolicyCommands
{
    internal static Command Create(CliContext context) => new("policy", "Validate, test and update policies")
    {
        PolicyPresetCommand.Create(context),
        CreateCheckCommand(context),
        CreateTestCommand(context),
        PolicyTryCommand.Create(context),
        PolicySuggestCommand.Create(context),
        PolicyProposalCommands.CreateShowPolicyCommand(context),
        PolicyProposalCommands.CreateProposeCommand(context),
        PolicyProposalCommands.CreateProposalCommand(context),
    };

    private static Command CreateCheckCommand(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var command = new Command("check", "Validate a policy file") { file };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var data = await LoadPolicyAsync(context, parsed.GetValue(file)!, cancellationToken);
            await context.Out.WriteLineAsync($"{parsed.GetValue(file)} is valid (revision {data.Revision[..12]}).");
            foreach (var warning in PolicyLinter.FindContradictions(data))
                await context.Out.WriteLineAsync(
                    TerminalTextEscaper.EscapeLine($"warning: {parsed.GetValue(file)}:{warning.Line}: {warning.Message}"));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command CreateTestCommand(CliContext context)
    {
        var cases = new Argument<string>("CASES") { Description = "Test case file, such as policies/cases.yaml" };
        var file = new Option<string?>("--data") { Description = "Policy file to test (default: the built-in policy)", HelpName = "FILE" };
        var command = new Command(
            "test",
            "Run test cases against a policy\nExit codes: 0 (all tests passed), 1 (some tests failed), 2 (usage error).")
        {
            cases,
            file,
        };
        if (!ManagedCliLauncher.IsManagedProcess) return command.DelegateToManagedCli();
        command.SetAction(async (parsed, cancellationToken) =>
        {
            var path = parsed.GetValue(cases)!;
            if (PolicyCaseParser.Parse(await ReadTextFileAsync(context, path, cancellationToken), out var problems) is not { } testCases)
                throw CreateInvalidFileError(path, problems);
            var data = parsed.GetValue(file) is { } policyFile ? await LoadPolicyAsync(context, policyFile, cancellationToken) : PolicyData.Default;
            var failedCount = 0;
            foreach (var testCase in testCases)
                failedCount += RunTestCase(context, path, testCase, data);
            await context.Out.WriteLineAsync($"{testCases.Length - failedCount} passed, {failedCount} failed");
            return failedCount == 0 ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    /// <summary>Evaluates a test case under each profile and prints any mismatches.</summary>
    /// <returns>1 if the case failed, otherwise 0.</returns>
    private static int RunTestCase(CliContext context, string path, PolicyCase testCase, PolicyData data)
    {
        var hasFailed = false;
        foreach (var (profile, expected) in PolicyCaseParser.Columns.Zip(testCase.ExpectedVerdicts))
        {
            var result = testCase.Evaluate(profile, data);
            if (result.DescribeMismatch(testCase, expected) is not { } mismatch)
                continue;
            hasFailed = true;
            context.Out.WriteLine(TerminalTextEscaper.EscapeLine(
                $"{path}:{testCase.Line}: {EnvironmentProfileCatalog.GetRules(profile).Name}: {testCase.Command}: {mismatch}"));
        }

        return hasFailed ? 1 : 0;
    }

    private static async Task<PolicyData> LoadPolicyAsync(CliContext context, string path, CancellationToken cancellationToken) =>
        PolicyData.Load(await ReadTextFileAsync(context, path, cancellationToken), out var problems, path)
            ?? throw CreateInvalidFileError(path, problems);

    internal static async Task<string> ReadTextFileAsync(CliContext context, string path, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = await File.ReadAllBytesAsync(Path.GetFullPath(path, context.CurrentDirectory), cancellationToken);
            return UserTextFileReader.Decode(path, bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    private static CliFailureException CreateInvalidFileError(string path, IReadOnlyList<RunbookProblem> problems) =>
        new(string.Join('\n', problems.Select(p => $"{path}:{p.Line}:{p.Column}: {(p.Path.Length > 0 ? p.Path + ": " : "")}{p.Message}")),
            ExitCodes.Failed);
}
