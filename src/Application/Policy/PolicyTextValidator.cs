using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Policy;

/// <summary>Validates policy YAML that is not active yet. Used by the policy editor, proposals and simulations.</summary>
public sealed class PolicyTextValidator(ISubjectDirectory subjects, IOnCallDirectory onCall)
{
    /// <summary>The name that error messages use for the policy being validated.</summary>
    private const string SourceName = "the policy under test";

    /// <summary>Parses a policy, or reports its errors for the request's <c>data</c> field.</summary>
    /// <param name="isTrial">Whether the policy is only simulated. Conditions that can never be true are then allowed.</param>
    public static PolicyData? Parse(string text, FieldErrors errors, bool isTrial = false)
    {
        if (errors.Contains("data")) return null;
        var data = isTrial ? PolicyData.LoadAllowingWarnings(text, out var problems, SourceName) : PolicyData.Load(text, out problems, SourceName);
        foreach (var problem in problems) errors.Fail("data", RunbookProblemFormatter.Format(problem));
        return data;
    }

    /// <summary>Returns a policy's errors, and warnings about likely mistakes such as approval requirements that cannot be met.</summary>
    public PolicyCheck Check(TenantId tenant, string text)
    {
        var data = PolicyData.Load(text, out var problems, SourceName);
        if (data is null) return new([.. problems], []);
        var unsatisfiable = PolicyLinter.FindUnsatisfiableQuorums(
            data, subjects.IsComplete ? subjects.GetSubjects(tenant) : null, onCall.GetSchedules(tenant));
        return new([.. problems], [.. PolicyLinter.FindContradictions(data).Concat(unsatisfiable).OrderBy(doubt => doubt.Line)]);
    }
}
