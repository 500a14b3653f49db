using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>From writer to reader in place, with no other writer in between (primitives.md §3).</summary>
internal sealed partial class ClientCore
{
    /// <summary>
    /// The reader takes the writer's entry over, and the writer is in no line any more. <see cref="Place.OnGranted"/> follows when others
    /// may read, too; until then a loss is told by <see cref="Place.OnLost"/>.
    /// </summary>
    public void Share(Place writer, Place reader)
    {
        if (writer.State != PlaceState.Held)
        {
            reader.OnEnded(_closing ? PlaceEnd.Closed : PlaceEnd.Lost, "");
            return;
        }
        _places.Remove(writer);
        writer.State = PlaceState.Out;
        long number = writer.Number;
        Mutants.Swap(Mutant.SharedPlaceUnnamed, ref number, 0);
        (reader.Order, reader.Number, reader.Token, reader.State) = (writer.Order, number, writer.Token, PlaceState.Held);
        _places.Add(reader);
        Send(new ShareCommand(this, reader));
    }

    private sealed class ShareCommand(ClientCore core, Place reader)
        : Command(reader.Kind, reader.Name, (byte)LineOperation.Share)
    {
        /// <summary>Nobody needs it for an entry that is left or lost.</summary>
        internal override bool IsWanted => reader.State == PlaceState.Held;

        internal override bool OutlastsRefusedLogin => true;

        internal override void Write(ByteWriter into) => into.Int64(reader.Number);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (!IsWanted) return;
            if (code == AnswerCode.Done) reader.OnGranted();
            else core.End(reader, code == AnswerCode.NoRoom ? PlaceEnd.NoRoom : PlaceEnd.Lost, "");
        }
    }
}
