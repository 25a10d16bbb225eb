using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Subjects;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Runbooks.Tests.Approvals;

public sealed class QuorumTests
{
    private static readonly string[] Groups = ["approver", "sre", "dba"];

    [Theory]
    [InlineData("2 of approver", "2 of approver", 2)]
    [InlineData("1 of sre and 1 of dba", "1 of sre and 1 of dba", 2)]
    [InlineData("  1   OF sre  Or 2 of dba ", "1 of sre or 2 of dba", 1)]
    [InlineData("(1 of sre or 1 of dba) and 1 of lead", "(1 of sre or 1 of dba) and 1 of lead", 2)]
    [InlineData("1 of a and 1 of b or 3 of c", "1 of a and 1 of b or 3 of c", 2)]
    [InlineData("((2 of x))", "((2 of x))", 2)]
    public void Parse_ValidExpression_ReturnsNormalizedTextAndMinApprovers(string text, string normalized, int minApprovers)
    {
        var quorum = QuorumExpression.Parse(text);
        (quorum.Text, quorum.MinApprovers).ShouldBe((normalized, minApprovers));
        QuorumExpression.Parse(quorum.Text).Text.ShouldBe(normalized);
    }

    [Theory]
    [InlineData("")]
    [InlineData("approver")]
    [InlineData("0 of approver")]
    [InlineData("-1 of approver")]
    [InlineData("21 of approver")]
    [InlineData("two of approver")]
    [InlineData("2 approver")]
    [InlineData("2 of")]
    [InlineData("2 of and")]
    [InlineData("1 of a and")]
    [InlineData("1 of a 1 of b")]
    [InlineData("(1 of a")]
    [InlineData("1 of a)")]
    [InlineData("1 of a;drop")]
    [InlineData(
        "(1 of a or 1 of b) and (1 of a or 1 of b) and (1 of a or 1 of b) and (1 of a or 1 of b) and (1 of a or 1 of b) and (1 of a or 1 of b)"
    )]
    [InlineData("((((((((((((((((((1 of a))))))))))))))))))")]
    public void TryParse_InvalidExpression_ReturnsError(string text)
    {
        QuorumExpression.TryParse(text, out _, out var problem).ShouldBeFalse();
        problem.ShouldNotBeNullOrWhiteSpace();
    }

    [Fact]
    public void C03_IsMet_ApproverWithTwoRoles_CountsOnce()
    {
        var sreAndDba = new Subject("ann", ["approver", "sre", "dba"]);
        var quorum = QuorumExpression.Parse("1 of sre and 1 of dba");
        QuorumEvaluator.IsMet(quorum, [sreAndDba], "bob").ShouldBeFalse();
        QuorumEvaluator.IsMet(quorum, [sreAndDba, sreAndDba], "bob").ShouldBeFalse();
        QuorumEvaluator.IsMet(quorum, [sreAndDba, new Subject("cem", ["approver", "sre"])], "bob").ShouldBeTrue();
        QuorumEvaluator.IsMet(quorum, [sreAndDba, new Subject("cem", ["approver", "sre"])], "cem").ShouldBeFalse();
        QuorumEvaluator.IsMet(QuorumExpression.TwoKeys, [sreAndDba, sreAndDba], "bob").ShouldBeFalse();
    }

    [Fact]
    public void C03_Quorum_ServiceAccount_CountsAsItsOwner()
    {
        var ann = new Subject("ann", ["approver", "sre"]);
        var serviceAccount = new Subject("svc-ann", ["approver", "dba"]) { Owner = "ann" };
        var quorum = QuorumExpression.Parse("1 of sre and 1 of dba");
        QuorumEvaluator.IsSatisfiable(quorum, [ann, serviceAccount], "bob").ShouldBeFalse("one person, two places");
        QuorumEvaluator.IsSatisfiable(QuorumExpression.Parse("1 of dba"), [ann, serviceAccount], "bob").ShouldBeTrue();
        QuorumEvaluator.IsSatisfiable(QuorumExpression.Parse("1 of dba"), [ann, serviceAccount], "ann").ShouldBeFalse("the requester through her service account");
        QuorumEvaluator.CanAdvanceQuorum(QuorumExpression.TwoKeys, [ann], serviceAccount, "bob").ShouldBeFalse();
        QuorumEvaluator.GetEligibleApprovers(quorum, [ann, serviceAccount], "ann").ShouldBeEmpty();
        QuorumEvaluator.GetEligibleApprovers(quorum, [ann, serviceAccount], "bob").ShouldBe(["ann", "svc-ann"]);
    }

    [Fact]
    public void C11_Quorum_UserWithoutApproverRole_IsNotEligible()
    {
        var quorum = QuorumExpression.Parse("1 of sre");
        QuorumEvaluator.IsSatisfiable(quorum, [new Subject("ann", ["sre"])], "bob").ShouldBeFalse();
        QuorumEvaluator.IsSatisfiable(quorum, [new Subject("ann", [])], "bob").ShouldBeFalse();
        QuorumEvaluator.GetEligibleApprovers(quorum, [new Subject("ann", ["sre"]), new Subject("dan", ["sre", "approver"])], "bob").ShouldBe(["dan"]);
    }

    [Fact]
    public void CanAdvanceQuorum_Vote_CountsOnlyForUnmetRole()
    {
        var quorum = QuorumExpression.Parse("1 of sre and 1 of dba");
        var ann = new Subject("ann", ["approver", "sre"]);
        var cem = new Subject("cem", ["approver", "sre"]);
        var eva = new Subject("eva", ["approver", "dba"]);
        QuorumEvaluator.CanAdvanceQuorum(quorum, [], ann, "bob").ShouldBeTrue();
        QuorumEvaluator.CanAdvanceQuorum(quorum, [ann], cem, "bob").ShouldBeFalse();
        QuorumEvaluator.CanAdvanceQuorum(quorum, [ann], eva, "bob").ShouldBeTrue();
        QuorumEvaluator.CanAdvanceQuorum(quorum, [ann], eva, "eva").ShouldBeFalse();
        QuorumEvaluator.FormatProgress(quorum, [ann], "bob").ShouldBe("1 of 2: 1 more needed for 1 of sre and 1 of dba");
        QuorumEvaluator.FormatProgress(quorum, [ann, eva], "bob").ShouldContain("is met");
    }

    [Fact]
    public void IsMet_SmallRandomCases_AgreesWithBruteForce()
    {
        var roles = Gen.SubListOf(Groups);
        var people = roles.Select(r => r.ToArray()).ListOf().Resize(5);
        var clause = Gen.Choose(1, 2).SelectMany(_ => Gen.Elements(Groups), (count, role) => $"{count} of {role}");
        var alternative = clause.NonEmptyListOf().Resize(3).Select(c => string.Join(" and ", c.Take(3)));
        var quorum = alternative.NonEmptyListOf().Resize(2).Select(a => string.Join(" or ", a.Take(2)));
        var cases = people.SelectMany(_ => quorum, (who, text) => (Who: who.Take(5).ToArray(), Text: text));
        Prop.ForAll(Arb.From(cases), c =>
            {
                var subjects = c.Who.Select((r, i) => new Subject("p" + i, [.. r])).ToArray();
                var expression = QuorumExpression.Parse(c.Text);
                return QuorumEvaluator.IsMet(expression, subjects, "p0")
                    == IsMetByBruteForce(expression, [.. subjects.Skip(1).Where(s => s.Roles.Contains("approver"))]);
            })
            .Check(Reproducible.Cases(500));
    }

    /// <summary>Evaluates the quorum by trying every assignment of people to required roles.</summary>
    private static bool IsMetByBruteForce(QuorumExpression quorum, Subject[] people) =>
        quorum.Alternatives.Any(a => CanFillRoles([.. a.SelectMany(c => Enumerable.Repeat(c.Role, c.Count))], people));

    private static bool CanFillRoles(string[] requiredRoles, Subject[] people) =>
        requiredRoles.Length == 0
            || people.Any(p => p.Roles.Contains(requiredRoles[0]) && CanFillRoles(requiredRoles[1..], [.. people.Where(o => o != p)]));
}
