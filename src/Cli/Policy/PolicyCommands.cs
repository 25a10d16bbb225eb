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
        Check(context),
        Test(context),
        PolicyTry.Create(context),
        PolicyProposals.Show(context),
        PolicyProposals.Propose(context),
        PolicyProposals.Proposals(context),
    };

    private static Command Check(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var command = new Command("check", "Validate a policy file") { file };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(async (parsed, stop) =>
        {
            var data = await Load(context, parsed.GetValue(file)!, stop);
            await context.Out.WriteLineAsync($"{parsed.GetValue(file)} is valid (revision {data.Revision[..12]}).");
            foreach (var doubt in PolicyDoubts.Contradictions(data))
                await context.Out.WriteLineAsync(SafeText.Line($"warning: {parsed.GetValue(file)}:{doubt.Line}: {doubt.Message}"));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command Test(CliContext context)
    {
        var cases = new Argument<string>("CASES") { Description = "Test case file, such as policies/cases.yaml" };
        var file = new Option<string?>("--data") { Description = "Policy file to test (default: the built-in policy)", HelpName = "FILE" };
        var command = new Command("test", "Run test cases against a policy\nExit codes: 0 all passed, 1 some failed, 2 usage error.")
        {
            cases,
            file,
        };
        if (!ManagedProgram.IsThis) return command.ByManagedProgram();
        command.SetAction(async (parsed, stop) =>
        {
            var path = parsed.GetValue(cases)!;
            if (PolicyCases.Read(await Text(context, path, stop), out var problems) is not { } rows)
                throw Unusable(path, problems);
            var data = parsed.GetValue(file) is { } given ? await Load(context, given, stop) : PolicyData.Default;
            var wrong = 0;
            foreach (var row in rows)
                wrong += Judge(context, path, row, data);
            await context.Out.WriteLineAsync($"{rows.Length - wrong} passed, {wrong} failed");
            return wrong == 0 ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    /// <summary>Evaluates a test case under each profile and prints any mismatches.</summary>
    /// <returns>1 if the case failed, otherwise 0.</returns>
    private static int Judge(CliContext context, string path, PolicyCase row, PolicyData data)
    {
        var isWrong = false;
        foreach (var (profile, expected) in PolicyCases.Columns.Zip(row.Verdicts))
        {
            var answer = row.Judge(profile, data);
            if (answer.Mismatch(row, expected) is not { } mismatch)
                continue;
            isWrong = true;
            context.Out.WriteLine(SafeText.Line($"{path}:{row.Line}: {EnvironmentProfiles.Of(profile).Name}: {row.Command}: {mismatch}"));
        }

        return isWrong ? 1 : 0;
    }

    private static async Task<PolicyData> Load(CliContext context, string path, CancellationToken stop) =>
        PolicyData.Load(await Text(context, path, stop), out var problems, path) ?? throw Unusable(path, problems);

    internal static async Task<string> Text(CliContext context, string path, CancellationToken stop)
    {
        try
        {
            var bytes = await File.ReadAllBytesAsync(Path.GetFullPath(path, context.CurrentDirectory), stop);
            return Encoding.UTF8.GetString(TextFile.Utf8(path, bytes));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    private static CliFailureException Unusable(string path, IReadOnlyList<RunbookProblem> problems) =>
        new(string.Join('\n', problems.Select(p => $"{path}:{p.Line}:{p.Column}: {(p.Path.Length > 0 ? p.Path + ": " : "")}{p.Message}")), ExitCodes.Failed);
}
