using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Validates policy YAML that is not active yet. Used by the policy editor, proposals and simulations.</summary>
internal sealed class PolicyTextValidator(ISubjectDirectory subjects, IOnCallDirectory onCall)
{
    /// <summary>The name that error messages use for the policy being validated.</summary>
    private const string SourceName = "the policy under test";

    /// <summary>Parses the policy and returns it with its errors and warnings. The returned policy is null if the text is invalid.</summary>
    public (PolicyData? Data, PolicyCheck Check) ValidatePolicy(TenantId tenant, string text)
    {
        var data = PolicyData.Load(text, out var problems, SourceName);
        return (data, new([.. problems], data is null ? [] : FindWarnings(tenant, data)));
    }

    /// <summary>Parses the policy from a request body and adds any errors to the body's <c>data</c> field.</summary>
    /// <param name="isTrial">
    /// Whether the policy is only being simulated. A simulation saves nothing, so conditions that can never be true are warnings instead of
    /// errors.
    /// </param>
    public static PolicyData? ParseFromRequest(string text, JsonBody body, bool isTrial = false)
    {
        var data = isTrial ? PolicyData.LoadAllowingWarnings(text, out var problems, SourceName) : PolicyData.Load(text, out problems, SourceName);
        foreach (var problem in problems)
        {
            var path = problem.Path.Length > 0 ? problem.Path + ": " : "";
            body.Fail("data", $"line {problem.Line}, column {problem.Column}: {path}{problem.Message}");
        }

        return data;
    }

    /// <summary>
    /// Returns warnings about likely mistakes, such as contradictory conditions and approval requirements that cannot be met, sorted by
    /// line.
    /// </summary>
    public ImmutableArray<PolicyDoubt> FindWarnings(TenantId tenant, PolicyData data) =>
    [
        .. PolicyLinter.FindContradictions(data)
            .Concat(PolicyLinter.FindUnsatisfiableQuorums(data, subjects.IsComplete
                ? subjects.GetSubjects(tenant)
                : null, onCall.GetSchedules(tenant)))
            .OrderBy(d => d.Line),
    ];
}
