using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Validates policy YAML that is not active yet. Used by the policy editor, proposals and simulations.</summary>
internal sealed class PolicyReview(ISubjectDirectory subjects, IOnCallSchedules onCall)
{
    /// <summary>The name that error messages use for the policy being validated.</summary>
    private const string Source = "the policy under test";

    /// <summary>Parses the policy and returns it with its errors and warnings. The returned policy is null if the text is invalid.</summary>
    public (PolicyData? Data, PolicyCheck Check) Of(TenantId tenant, string text)
    {
        var data = PolicyData.Load(text, out var problems, Source);
        return (data, new([.. problems], data is null ? [] : Doubts(tenant, data)));
    }

    /// <summary>Parses the policy from a request body and adds any errors to the body's <c>data</c> field.</summary>
    /// <param name="isTrial">
    /// Whether the policy is only being simulated. A simulation saves nothing, so conditions that can never be true are warnings instead of
    /// errors.
    /// </param>
    public static PolicyData? Load(string text, JsonBody body, bool isTrial = false)
    {
        var data = isTrial ? PolicyData.LoadInForce(text, out var problems, Source) : PolicyData.Load(text, out problems, Source);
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
    public ImmutableArray<PolicyDoubt> Doubts(TenantId tenant, PolicyData data) =>
    [
        .. PolicyDoubts.Contradictions(data)
            .Concat(PolicyDoubts.Unmet(data, subjects.IsComplete ? subjects.Subjects(tenant) : null, onCall.Of(tenant)))
            .OrderBy(d => d.Line),
    ];
}
