using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Plans;

internal static class PlanFixture
{
    public static readonly Subject[] Subjects =
    [
        new("operator", ["operator"]),
        new("approver", ["approver", "sre"]),
        new("approver2", ["approver", "sre", "dba"]),
        new("operator_approver", ["operator", "approver", "sre"]),
        new("admin", ["admin"]),
    ];

    /// <summary>
    /// Creates a compile request for a runbook with one pre-check, one main step and one post-check. The main step has a rollback by
    /// default.
    /// </summary>
    public static CompileRequest CreateRequest(
        EnvironmentProfile profile,
        ValidationMode? mode = null,
        string stepFields = "",
        string command = "[echo, hello]",
        string runbookFields = "",
        bool rollback = true,
        IReadOnlyDictionary<string, KnownCredential>? credentials = null,
        params (string Name, string Json)[] inputs
    )
    {
        var runbook = RunbookSamples.LoadValid($"""
            runbook_id: rb-test
            title: Test
            {runbookFields}
            prechecks:
              - {ToFlowMapping("name: Before, command: [df], idempotent: true, confidence_score: 0.99")}
            steps:
              - name: Work
                command: {command}
                {(rollback ? "rollback: {command: [echo, back]}" : "")}
            {string.Join('\n', stepFields.Split('\n').Select(l => "    " + l))}
            postchecks:
              - {ToFlowMapping("name: After, command: [df], confidence_score: 0.99")}
            """);
        return new CompileRequest
        {
            Runbook = runbook,
            Version = 3,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = profile,
            Mode = mode,
            Policy = PolicyData.Default,
            Credentials = credentials,
            InputsJson = inputs.ToImmutableSortedDictionary(i => i.Name, i => i.Json),
        };
    }

    public static SessionPlan CompilePlan(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!;
    }

    public static string[] GetProblemCodes(CompileRequest request) => [.. PlanCompiler.Compile(request).Problems.Select(p => p.Code)];

    private static string ToFlowMapping(string fields) => "{" + fields + "}";
}
