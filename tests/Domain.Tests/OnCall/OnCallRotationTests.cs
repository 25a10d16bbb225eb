using Cavra.Actors.Domain.OnCall;
using Cavra.Actors.OnCall;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Domain.Tests.OnCall;

/// <summary>Tests rotation shifts in a local time zone, and quorums that refer to an on-call schedule.</summary>
public sealed class OnCallRotationTests
{
    private static readonly OnCallRotation Weekly =
        new(["ann", "bob"], new DateTime(2026, 3, 23, 9, 0, 0), 7, IanaTimeZoneResolver.FindTimeZone("Europe/Berlin", out _)!);

    // Daylight saving time starts on 29 March 2026: 09:00 in Berlin is 08:00 UTC before that date and 07:00 UTC after it.
    [Theory]
    [InlineData("2026-03-23T07:59:59Z", null)]
    [InlineData("2026-03-23T08:00:00Z", "ann")]
    [InlineData("2026-03-30T06:59:59Z", "ann")]
    [InlineData("2026-03-30T07:00:00Z", "bob")]
    [InlineData("2026-04-06T07:00:00Z", "ann")]
    [InlineData("2026-10-26T07:59:59Z", "ann")]
    [InlineData("2026-10-26T08:00:00Z", "bob")]
    public void GetShiftAt_AcrossDaylightSavingChange_KeepsLocalHandoverTime(string timestamp, string? person)
    {
        var now = DateTimeOffset.Parse(timestamp, CultureInfo.InvariantCulture);
        var shift = Weekly.GetShiftAt(now);
        shift?.Person.ShouldBe(person);
        (shift is null).ShouldBe(person is null);
        if (shift is not null) shift.IsActiveAt(now).ShouldBeTrue();
    }

    [Fact]
    public void IsMet_OnCallQuorum_CountsPersonOnCall()
    {
        var quorum = QuorumExpression.Parse("1 of on-call( payments ) and 1 of sre");
        quorum.Text.ShouldBe("1 of on-call(payments) and 1 of sre");
        QuorumExpression.Parse($"2 of dba or ({quorum.Text})").Alternatives.Length.ShouldBe(2);
        Subject[] people = [new("ann", ["approver", OnCallRole.ForSchedule("payments")]), new("bob", ["approver", "sre"]), new("eve", ["approver", "payments"])];
        QuorumEvaluator.IsMet(quorum, people, "olga").ShouldBeTrue();
        QuorumEvaluator.IsMet(quorum, people[1..], "olga").ShouldBeFalse();
    }

    [Theory]
    [InlineData("1 of on-call(", "the name of an on-call schedule")]
    [InlineData("1 of on-call(a", "closing parenthesis")]
    public void TryParse_TruncatedOnCallQuorum_ReportsMissingPart(string text, string problem)
    {
        QuorumExpression.TryParse(text, out _, out var error).ShouldBeFalse();
        error!.ShouldContain(problem);
    }
}
