using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>Looks a policy's text through before it counts: for the editor, a proposal, a trial.</summary>
internal sealed class PolicyReview(ISubjectDirectory subjects, IOnCallSchedules onCall)
{
    /// <summary>How answers name a text that is not in force.</summary>
    private const string Source = "the policy under test";

    /// <summary>The data, and what is to be said of them; null when they cannot be used.</summary>
    public (PolicyData? Data, PolicyCheck Check) Of(TenantId tenant, string text)
    {
        var data = PolicyData.Load(text, out var problems, Source);
        return (data, new([.. problems], data is null ? [] : Doubts(tenant, data)));
    }

    /// <summary>The data of a body's field; its problems stand against the field.</summary>
    /// <param name="isTrial">A trial stores nothing, so it also accepts conditions that can never be true and reports them as doubtful.</param>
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

    /// <summary>What of the data is probably not meant.</summary>
    public ImmutableArray<PolicyDoubt> Doubts(TenantId tenant, PolicyData data) =>
    [
        .. PolicyDoubts.Contradictions(data)
            .Concat(PolicyDoubts.Unmet(data, subjects.IsComplete ? subjects.Subjects(tenant) : null, onCall.Of(tenant)))
            .OrderBy(d => d.Line),
    ];
}
