using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Values;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>The entry points. Many rules ask about the same command, so each analysis is done once for a <see cref="PlanningScope"/>.</summary>
internal sealed partial class CommandAnalyzer
{
    private const long CommandBytes = 1024;

    /// <summary>Analyzes a command that may run on inventory hosts, optionally as another account through the given programs (sudo, doas).</summary>
    public static CommandAnalysisResult Analyze(
        StepCommand command, bool isOnHosts, string? account = null, IEnumerable<string>? becomePrograms = null,
        ImmutableArray<DeclaredTool> tools = default, bool usesKubeProxy = false, string? directory = null, string[]? parameters = null)
    {
        string[] programs = account is null ? [] : [.. becomePrograms ?? []];
        // Arrays are compared by reference.
        var toolsKey = tools.IsDefaultOrEmpty ? [] : tools;
        return AnalyzeOnce((command, isOnHosts, account, string.Join('\0', programs), toolsKey, usesKubeProxy, directory, parameters), command, () =>
        {
            var analyzer = new CommandAnalyzer(isOnHosts, tools, usesKubeProxy) { _directory = directory };
            if (parameters is not null)
                analyzer._environment = name => name == ShellDefinition.Positional ? [parameters] : [ShellValueResolver.UnknownValue];
            if (account is not null)
            {
                // Report `become` as a sudo or doas call so that policy rules on those programs also match it.
                analyzer._account = account;
                ShellWord[] arguments = [.. BuildBecomeArguments(account, command).Select(a => new ShellWord(a))];
                foreach (var program in programs)
                    analyzer.AddProgram(program, arguments, CommandOrigin.Argv);
            }

            return analyzer.CollectFacts(command);
        });
    }

    /// <summary>Analyzes a command as written. Every variable stays a dynamic word, even if it is constant.</summary>
    public static CommandAnalysisResult Analyze(StepCommand command) =>
        AnalyzeOnce(command, command, () => new CommandAnalyzer(isOnHosts: false) { _isAsWritten = true }.CollectFacts(command));

    private static CommandAnalysisResult AnalyzeOnce<TKey>(TKey key, StepCommand command, Func<CommandAnalysisResult> analyze) =>
        PlanningScope.GetOrCompute(key, analyze, facts => command.Argv.Sum(word => 4L * word.Length) + (CommandBytes * facts.Commands.Count));
}
